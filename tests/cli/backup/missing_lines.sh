#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `restore` and `backup` notice lines that are missing or doubled before a Mark that this
# version has saved. A file without such Marks restores, and takes increments.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/backup_folder.sh
. "$(dirname "$0")/../../lib/backup_folder.sh"

# save KEY...: writes these keys, and makes a backup.
save() {
	for key; do
		expect 0 set --dir store "$key" 1
	done
	back_up_on_day 0 f
}

# restores KEYS ARGUMENT...
restores() {
	keys=$1
	shift
	rm -rf new
	expect 0 restore --dir new "$@"
	expect 0 list --dir new
	check "restore $* gives $keys, not $(xargs <out)" [ "$(xargs <out)" = "$keys" ]
}

# refused SCRIPT PATTERN: after this script of sed, a restore fails so.
refused() {
	sed "$1" intact >"$file"
	expect 3 restore --dir never f
	assert_stderr "lines before it $2"
	check "no store is created" [ ! -e never ]
}

save a b
save c d
save e
file=$(newest f)
cp "$file" intact
check "the file has three increments in eight lines" [ "$(wc -l <intact)" = 8 ]
for lines in 1 1,3 3 4,5 4,6 6 7; do
	refused "${lines}d" 'are missing'
done
refused 2p 'were added'
refused '8p' 'were added'

# ---- The advice, and a state before the damage ----
refused 5d 'are missing'
assert_stderr 'keep your other options'
hint=$(sed -n 's/.*to get it, restore //p' err)
# shellcheck disable=SC2086 # the words of the advice
restores 'a b' $hint

# ---- The intent record of an append that has ended excuses no later damage ----
: >"$file.append-$(head -n 3 intact | wc -c)"
refused 7d 'are missing'
rm "$file".append-*

# ---- The next backup begins a new file ----
save
assert_stderr 'newest backup is damaged.*are missing'
has_backups f '1 2-move'
restores 'a b c d e' f
rm "$(newest f)"

# ---- A program that changes the layout of the lines ----
python3 -c 'import json, sys
for line in sys.stdin: print(json.dumps(json.loads(line), sort_keys=True))' <intact >spaced
expect 0 import --dir imported spaced

# ---- The file of a released version ----
cp intact "$file"
python3 "$top/tests/cli/backup/released_marks.py" "$file"
sed -i 1d "$file"
restores 'b c d e' f
save g
has_backups f 1
restores 'b c d e g' f
cp "$file" intact
refused 1d 'are missing'
finish
