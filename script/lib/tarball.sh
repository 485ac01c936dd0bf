# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# The archive of `script/package tar`: the program, and all its libraries except glibc's. Source
# this after common.sh, with `set -e`.
# shellcheck disable=SC2154 # root and jobs are from there

# Prints the Debian package that has file $1. Debian 12 lists libraries under /lib or /usr/lib.
package_of() {
	local file
	file=$(realpath "$1")
	{ dpkg-query -S "$file" || dpkg-query -S "${file#/usr}"; } 2>/dev/null | cut -d : -f 1
}

# add_licence TREE PACKAGE: its terms, and the source that it was built from.
add_licence() {
	cp "/usr/share/doc/$2/copyright" "$1/licenses/$2"
	dpkg-query -W -f '${Package}: ${source:Package} ${source:Version}\n' \
		"$2:$(dpkg --print-architecture)" >>"$1/licenses/SOURCES"
}

# add_libraries TREE: puts what TREE/bin/aryavarth loads into TREE/lib, with the licences.
add_libraries() {
	local tree=$1 libraries library package packages=(libraft-dev)
	libraries=$(ldd "$tree/bin/aryavarth" | awk '$2 == "=>" { print $3 }')
	mkdir "$tree/lib" "$tree/licenses"
	for library in $libraries; do
		package=$(package_of "$library") ||
			die "$library is in no Debian package, so its licence is unknown"
		[[ $package != libc6 ]] || continue
		cp -L "$library" "$tree/lib"
		packages+=("$package")
	done
	cat >"$tree/licenses/SOURCES" <<-END
		The files in lib are those of Debian $(cat /etc/debian_version), unchanged.
		You may replace them. libraft is linked into the program.
		Each package has its terms in a file of its name here. Where they name
		/usr/share/common-licenses, see the folder common-licenses.
		On Debian, \`apt-get source NAME=VERSION\` fetches a package's source:

	END
	for package in $(printf '%s\n' "${packages[@]}" | sort -u); do
		add_licence "$tree" "$package"
	done
	cp -rL /usr/share/common-licenses "$tree/licenses"
	cp "$root/LICENSE" "$tree/licenses/aryavarth"
}

# Prints the oldest glibc on which the files in tree $1 run.
least_glibc() {
	objdump -p "$1"/bin/* "$1"/lib/* | sed -n 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort -V |
		tail -n 1
}

# make_tarball DIR VERSION: builds in DIR, and leaves the archive there.
make_tarball() {
	local dir=$1 name tree
	name=aryavarth-$2-linux-$(uname -m)
	tree=$dir/$name
	# RPATH, unlike RUNPATH, also holds for the libraries of libraries. The loader ignores
	# $ORIGIN if the program has capabilities or /proc is missing; then /opt/aryavarth works.
	# shellcheck disable=SC2016 # for the loader
	local rpath='-Wl,--disable-new-dtags,-rpath,\$$ORIGIN/../lib:/opt/aryavarth/lib'
	rm -rf "$dir"/aryavarth-*
	configure_tree "$dir/build" --disable-tests --with-cluster --with-jose --prefix=/ \
		'CFLAGS=-O2 -g -flto=auto'
	say "building $name"
	run_make "$dir/build" LDFLAGS="$rpath"
	make -s -C "$dir/build" install-strip LDFLAGS="$rpath" DESTDIR="../$name"
	add_libraries "$tree"
	tar -C "$dir" --owner=0 --group=0 --mode=u+w,go=rX --sort=name -czf "$tree.tar.gz" "$name"
	say "it needs glibc $(least_glibc "$tree") or later"
	rm -r "$tree"
	ls "$tree.tar.gz"
}
