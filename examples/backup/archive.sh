#!/bin/sh
# SPDX-License-Identifier: MIT
# Incremental backup: uploads the changes since the last run to an S3 bucket, as one compressed
# file. examples/backup/README.md says how to begin. The script saves the last revision and its
# timeline in `seq` only after the upload, so the next run repeats a failed upload.
set -eu
server=http://127.0.0.1:8080
bucket=https://archive.s3.eu-west-1.amazonaws.com

after=$(cut -d ' ' -f 1 seq)
timeline=$(cut -s -d ' ' -f 2 seq) # reveals a disk that was rolled back
curl -fsSo part "$server/changes?store=$(cat store)&after=$after${timeline:+&timeline=$timeline}"
tail -n 1 part | grep -q '"cmd":"Mark"' # a feed without a final Mark is truncated
gzip -c part >part.gz
curl -fsS --aws-sigv4 aws:amz:eu-west-1:s3 -u "$S3_USER" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
	-T part.gz "$bucket/$(printf %016d "$after")-$(date -u +%FT%H%M).gz"
tail -n 1 part | sed -E 's/^[{]"seq":([0-9]+)(.*"timeline":([0-9]+))?.*/\1 \3/' >seq
