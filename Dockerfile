# The three programs in one image; docs/first-ten-minutes.md shows how to use it.
# A published port reaches server only if it gets --bind '*'.
FROM golang:1.27 AS build
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags "-s -w" -o /out/ ./cmd/...
RUN mkdir /doc && cp LICENSE /doc/ && scripts/licenses >/doc/THIRD_PARTY_LICENSES

# Root certificates, /tmp, and the user "nonroot" (65532), in whose folder runs
# are written.
FROM gcr.io/distroless/static-debian12:nonroot
COPY --from=build /out/ /usr/local/bin/
COPY --from=build /doc/ /usr/share/doc/slotbench/
CMD ["loadgen"]
