# SPDX-License-Identifier: MIT
"""released_marks.py FILE...: removes from backups the fields that 1514c444 does not write."""
import re
import sys


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def strip(mark):
    fields = re.sub(rb',"(series|offset)":\d+', b"", mark[1])
    return b'%s,"crc":"%08x"}' % (fields, crc32c(fields))


for path in sys.argv[1:]:
    with open(path, "rb") as file:
        text = re.sub(rb'(.*"cmd":"Mark".*),"crc":"\w+"}', strip, file.read())
    with open(path, "wb") as file:
        file.write(text)
