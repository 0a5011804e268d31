# Proposes the new releases of direct dependencies once a week, within their major versions.
version: 2
updates:
  - package-ecosystem: gomod
    directories: ["/", "/scripts/lint.d"]
    schedule:
      interval: weekly
    ignore:
      - dependency-name: "*"
        update-types: ["version-update:semver-major"]
    groups:
      modules:
        patterns: ["*"]
        exclude-patterns:
          - github.com/redis/go-redis/v9 # it is measured, so its changes are read one by one
  - package-ecosystem: github-actions
    directory: "/"
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
