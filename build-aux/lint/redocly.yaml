# SPDX-License-Identifier: MIT
# The recommended rules, each of them an error.
extends:
  - recommended-strict
rules:
  # It does not see what x-undescribed refers to. tests/contract/lint.py does.
  no-unused-components: off
