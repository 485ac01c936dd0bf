/* SPDX-License-Identifier: MIT */
#include "log/durability.h"

const char *ary_durability_name(enum ary_durability durability)
{
	switch (durability) {
	case ARY_DURABILITY_ALWAYS:
		return "always";
	case ARY_DURABILITY_INTERVAL:
		return "interval";
	case ARY_DURABILITY_NEVER:
		break;
	}
	return "never";
}
