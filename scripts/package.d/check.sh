# The checks of scripts/package --check, which sources this file. Each installs
# slotbench under $work in one way, and runs the main job of the programs.

check_archive() {
	local package
	package=$(archive "$here" "$work")
	mkdir "$work/unpacked"
	tar -C "$work/unpacked" -xzf "$package"
	try_programs "$work/unpacked/slotbench-$version-$here" "$version"
	check_licenses "$work/unpacked/slotbench-$version-$here/loadgen" "$work/unpacked/slotbench-$version-$here"
	check_links "$work/unpacked/slotbench-$version-$here"
	echo "ok    $(basename "$package")"
}

check_licenses() { # PROGRAM FOLDER: fails unless the folder has the licence of each module that the program names
	local module
	for module in $(go version -m "$1" | awk '$1 == "dep" { print $2 "@" $3 }'); do
		grep -qF "= $module: " "$2/THIRD_PARTY_LICENSES" || fail "$2/THIRD_PARTY_LICENSES lacks $module"
	done
}

check_links() { # FOLDER: fails if its README, changelog or manual links to a file that is not there
	local page link
	for page in "$1"/README.md "$1"/CHANGELOG.md "$1"/docs/*.md "$1"/docs/reference/*.md; do
		while read -r link; do
			[ -e "$(dirname "$page")/$link" ] || fail "${page#"$1"/} in the tar.gz links to $link, which is not in it"
		done < <(grep -o '\]([^):#]*[)#]' "$page" | sed 's/^](//; s/.$//')
	done
}

check_debian() { # unpacks the .deb, without a change to the system
	local package
	if ! command -v dpkg-deb >/dev/null; then
		echo "skip  .deb: dpkg-deb is not here"
		return
	fi
	package=$(debian "$here" "$work")
	[[ $version == v* ]] || dpkg --compare-versions "$(dpkg-deb -f "$package" Version)" lt "${version%%+*}" ||
		fail "$package has no tag, but does not sort before the release ${version%%+*}"
	dpkg-deb -x "$package" "$work/root"
	try_programs "$work/root/usr/bin" "$version" slotbench-
	check_licenses "$work/root/usr/bin/loadgen" "$work/root/usr/share/doc/slotbench"
	if "$work/root/usr/bin/slotbench-analyze" keys --help | grep '^  analyze '; then fail "the help in $package names a program that it lacks"; fi
	[ -s "$work/root/usr/share/man/man1/slotbench-analyze-plan.1.gz" ] || fail "$package has no man page of slotbench-analyze plan"
	echo "ok    $(basename "$package")"
}

check_clone() {
	git clone -q "file://$(git rev-parse --path-format=absolute --git-common-dir)" "$work/clone"
	git -C "$work/clone" checkout -q "$(git rev-parse HEAD)"
	# Users get the version from their clone too.
	(cd "$work/clone" && GOBIN=$work/gobin go install -buildvcs=true ./cmd/...)
	try_programs "$work/gobin" "$(git rev-parse --short=12 HEAD)"
	echo "ok    git clone and go install ./cmd/..."
}

# check_address installs a copy of the module with a public path. git maps the
# address of that path to a local folder, and may use no other protocol than local
# files, so that nothing is sent to the real host.
check_address() {
	local path=github.com/you/slotbench tag=v0.0.1 cache
	cache=$(go env GOMODCACHE)
	(
		export GIT_CONFIG_GLOBAL=$work/gitconfig GIT_CONFIG_NOSYSTEM=1
		git config --global user.name slotbench
		git config --global user.email slotbench@localhost
		git config --global "url.file://$work/none/.insteadOf" https://
		git config --global --add "url.file://$work/none/.insteadOf" ssh://
		git config --global "url.file://$work/public.insteadOf" "https://$path"
		git config --global protocol.allow never
		git config --global protocol.file.allow always
		git clone -q "$work/clone" "$work/public"
		cd "$work/public"
		scripts/module "$path" >/dev/null
		git commit -qam "The module has its public path"
		git tag "$tag"
		cd "$work"
		# Take the other modules from this machine's cache, without network
		# access.
		GOPRIVATE=github.com/you GOPROXY=file://$cache/cache/download GOSUMDB=off GOMODCACHE=$work/modules \
			GOBIN=$work/addressed go install "$path/cmd/loadgen@$tag" "$path/cmd/analyze@$tag" "$path/cmd/server@$tag"
	)
	try_programs "$work/addressed" "$tag"
	echo "ok    go install $path/cmd/loadgen@$tag"
}
