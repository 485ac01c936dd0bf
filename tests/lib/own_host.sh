# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# For servers whose address must be known before they start, or must outlast a restart. On
# 127.0.0.1, the kernel may assign a port to another test as soon as nothing listens on it.

# Prints a loopback address that is this run's own, so that no other test has its ports.
own_host() {
	echo "127.$(($$ / 62500 % 250 + 1)).$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1))"
}
