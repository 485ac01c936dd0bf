#!/bin/sh
# SPDX-License-Identifier: MIT
# Claims and runs one job of the work queue in docs/RECIPES.md. `aryavarth watch --exec` calls it
# for each change.
[ "$ARYAVARTH_CHANGE" = set ] || exit 0
job=$(cat)

# A transaction moves the job to taken/. Its compare-and-swap lets only one worker succeed.
status=$(jq -n --arg job "$job" '[
    {cmd: "Rm", key: env.ARYAVARTH_KEY, if_seq: (env.ARYAVARTH_SEQ | tonumber)},
    {cmd: "Set", key: ("taken/" + env.ARYAVARTH_KEY), value: $job}]' |
  curl -s -o /dev/null -w '%{http_code}' -d @- "$ARYAVARTH_SERVER/changes")
case $status in
  200) ;;
  412) exit 0 ;;                                  # another worker has claimed the job
  *) echo "not taken: status $status" >&2; exit 1 ;;
esac

# The work. If it fails, the job stays under taken/.
echo "done: $job" || exit 1
curl -fs -X DELETE "$ARYAVARTH_SERVER/keys/taken/$ARYAVARTH_KEY"
