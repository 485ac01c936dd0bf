#!/bin/sh
# SPDX-License-Identifier: MIT
# Does a job that `aryavarth watch --exec` has found, unless another worker has taken it
# (docs/RECIPES.md).
[ "$ARYAVARTH_CHANGE" = set ] || exit 0
job=$(cat)

# Both changes are made or none, and only if the job is still there.
status=$(jq -n --arg job "$job" '[
    {cmd: "Rm", key: env.ARYAVARTH_KEY, if_seq: (env.ARYAVARTH_SEQ | tonumber)},
    {cmd: "Set", key: ("taken/" + env.ARYAVARTH_KEY), value: $job}]' |
  curl -s -o /dev/null -w '%{http_code}' -d @- "$ARYAVARTH_SERVER/changes")
case $status in
  200) ;;
  412) exit 0 ;;                                  # another worker has it
  *) echo "not taken: status $status" >&2; exit 1 ;;
esac

# The work. If it fails, the job stays below taken/.
echo "done: $job" || exit 1
curl -fs -X DELETE "$ARYAVARTH_SERVER/keys/taken/$ARYAVARTH_KEY"
