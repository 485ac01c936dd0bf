#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: each client installs outside the checkout, from its package and from a git URL. There
# the examples of CLIENTS.md print what the page shows, and the types refuse wrong uses.
# The npm package also loads as CommonJS.
# Tier: plain
set -uo pipefail

# shellcheck source=script/lib/common.sh
. "$(dirname "$0")/../../script/lib/common.sh"
# shellcheck source=tests/lib/job.sh
. "$root/tests/lib/job.sh"
libraries=$root/tests/libraries
# The packages of the adapters' tests include TypeScript and the types of Node.
tools=$root/build/adapters
# Only the installed packages may be found. In a git hook, the variables name the real repository.
unset NODE_PATH PYTHONPATH MYPYPATH FORCE_COLOR "${!ARYAVARTH_@}" "${!GIT_@}"

# Commits the work tree to a new repository, as the checkout may be changed, shallow or detached.
# It omits the C code and the tests, which npm would take long to clone and copy.
make_repository() {
	local git=(env GIT_CONFIG_GLOBAL=/dev/null git -C repository)
	mkdir repository
	git -C "$root" ls-files -z --cached --others --exclude-standard -- ':!tests' ':!*.[ch]' |
		tar -C "$root" --null --files-from=- --ignore-failed-read -c | tar -C repository -x
	"${git[@]}" init --quiet --initial-branch main
	"${git[@]}" add .
	"${git[@]}" -c user.name=test -c user.email=test@example.com commit --quiet -m test
}

# examples LANGUAGE: prints the page's blocks in that language that show their output.
examples() {
	awk -v fence="\`\`\`$1" '
		is_inside && /^```/ { is_inside = 0; if (block ~ /(#|\/\/)> /) printf "%s", block }
		is_inside { block = block $0 "\n" }
		$0 == fence { is_inside = 1; block = "" }' "$installed_manual/CLIENTS.md"
}

# runs_examples LANGUAGE INTERPRETER FILE: against a new server.
runs_examples() {
	examples "$1" >"$3"
	sed -nE 's,.*(#|//)> ,,p' "$3" >shown
	[[ -s shown ]]
	serve --dir "$3.store"
	ARYAVARTH_SERVER=$server_url timeout 120 "$2" "$3" >printed
	stop_server TERM
	diff shown printed
}

# try_npm FOLDER SOURCE
try_npm() {
	mkdir "$1"
	echo '{}' >"$1/package.json"
	env -C "$1" npm install --offline --cache "$work/cache" --no-audit --no-fund \
		--loglevel error "$2"
	equals "what npm has installed" "$(ls "$1/node_modules")" aryavarth
	runs_examples js node "$1/app.mjs"
}

# try_pip FOLDER SOURCE: pip, setuptools and httpx are Debian's.
try_pip() {
	/usr/bin/python3 -m venv --system-site-packages --without-pip "$1"
	"$1/bin/python" -m pip install --quiet --no-cache-dir --no-index --no-build-isolation "$2"
	runs_examples python "$1/bin/python" "$1/app.py"
}

has_served_module() {
	serve --dir store
	ask 200 "$server_url/aryavarth.js"
	stop_server TERM
	cmp body tarball/node_modules/aryavarth/aryavarth.js
}

# The adapters need their frameworks, which Node and TypeScript look for in the parent folders too.
add_frameworks() {
	ln -s "$tools/node_modules" node_modules
	cp "$root"/tests/jobs/client_packages/* tarball
}

# compiles PACKAGE FILE OPTION...: with the TypeScript of that npm package.
compiles() {
	"$tools/node_modules/$1/bin/tsc" --strict --noEmit --lib es2022 --target es2022 \
		--types node --typeRoots "$tools/node_modules/@types" --skipDefaultLibCheck \
		"${@:3}" "tarball/$2"
}

need_packages git mypy python3-httpx python3-pip &&
	need_npm_packages "$libraries/adapters" "$tools" &&
	tarball=$("$root/script/package" npm | tail -n 1) &&
	wheel=$("$root/script/package" python | tail -n 1) ||
	die "the packages could not be built"
cd "$work" || exit
make_repository
url=git+file://$work/repository

check "npm's tarball runs the examples" try_npm tarball "$tarball"
check "npm's git URL runs the examples" try_npm npm-git "$url"
check "the tarball and the git URL install the same files" \
	diff -r {tarball,npm-git}/node_modules/aryavarth
check "the module is the server's" has_served_module
add_frameworks
# As in Jest, `require` takes no ES module here.
check "CommonJS loads the package" node --no-require-module tarball/both_ways.cjs
check "the converter refuses what it cannot convert" node tarball/converter.mjs "$root"
cp "$libraries/javascript_types.mts" tarball/uses.mts
check "TypeScript knows the types" compiles typescript uses.mts --module nodenext
for options in commonjs node16 'esnext --moduleResolution bundler'; do
	# shellcheck disable=SC2086 # several words
	check "TypeScript finds each part with --module $options" \
		compiles typescript parts.ts --skipLibCheck --module $options
done
# With this option, TypeScript 5 ignores `exports` and reads `typesVersions`.
check "TypeScript 5 finds each part with --module commonjs" \
	compiles typescript5 parts.ts --skipLibCheck --module commonjs

check "the wheel runs the examples" try_pip pip-wheel "$wheel"
check "pip's git URL runs the examples" try_pip pip-git "$url#subdirectory=clients/python"
for folder in pip-wheel pip-git; do
	check "$folder has every file" diff -r -x __pycache__ "$root/clients/python/aryavarth" \
		"$folder"/lib/*/site-packages/aryavarth
done
cp "$libraries/python_types.py" .
# The public types name nothing of httpx, whose imports take mypy long to read.
printf '%s\n' '[mypy]' '[mypy-httpx.*,httpcore.*,anyio.*]' 'follow_imports = skip' >mypy.ini
check "mypy knows the types" mypy --strict --cache-dir /dev/null \
	--python-executable pip-wheel/bin/python python_types.py
finish
