/* SPDX-License-Identifier: MIT */
/* Reads below a folder that a person names on the command line, and never outside it. Each path is
 * opened name by name from the folder's descriptor, with O_NOFOLLOW. So if a name is replaced by a
 * symbolic link after it was checked (TOCTOU), the call fails.
 *
 * A PATH is relative to the folder, which itself is "". It has no name `..`. Statuses follow
 * ary_fail_errno.
 *
 * Threads: any. Limits: ARY_SUBTREE_PATH_BYTES for an absolute path with its NUL. */
#ifndef ARY_ENV_SUBTREE_H
#define ARY_ENV_SUBTREE_H

#include "env/env.h"

enum { ARY_SUBTREE_PATH_BYTES = 4096 };

enum ary_subtree_kind {
	ARY_SUBTREE_FILE,
	ARY_SUBTREE_FOLDER,
	ARY_SUBTREE_LINK,
	ARY_SUBTREE_SPECIAL, /* a FIFO, socket or device */
};

struct ary_subtree;

/* Opens FOLDER, which may be a symbolic link. Returns owned. */
ARY_MUST_CHECK enum ary_status ary_subtree_open(const char *folder, struct ary_subtree **out,
						struct ary_error *err);

/* Takes TREE (may be NULL). */
void ary_subtree_close(struct ary_subtree *tree);

ARY_MUST_CHECK enum ary_status ary_subtree_stat(const struct ary_subtree *tree, const char *path,
						enum ary_subtree_kind *out, struct ary_error *err);

/* Returns the path, owned and free of links, that the link PATH leads to. DENIED if that is outside
 * the folder. NOT_FOUND if the link is dangling or circular. */
ARY_MUST_CHECK enum ary_status ary_subtree_resolve(const struct ary_subtree *tree, const char *path,
						   char **out, struct ary_error *err);

/* As ary_dir_list. */
ARY_MUST_CHECK enum ary_status ary_subtree_list(const struct ary_subtree *tree, const char *path,
						ary_name_visit visit, void *context,
						struct ary_error *err);

/* As ary_file_open, for reading. */
ARY_MUST_CHECK enum ary_status ary_subtree_open_file(const struct ary_subtree *tree,
						     const char *path, struct ary_file **out,
						     struct ary_error *err);

#endif
