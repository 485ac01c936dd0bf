/* SPDX-License-Identifier: MIT */
#include "env/subtree.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "base/check.h"
#include "env/posix_private.h"

struct ary_subtree {
	struct ary_dir *root;
	char *path; /* absolute, without links and without a slash at its end */
};

enum ary_status ary_subtree_open(const char *folder, struct ary_subtree **out,
				 struct ary_error *err)
{
	struct ary_dir *root;
	char *path = realpath(folder, NULL);

	if (path == NULL)
		return ary_fail_errno(err, errno, "cannot open directory %s", folder);
	enum ary_status status = ary_dir_open(ary_env_posix(), path, false, &root, err);
	if (status != ARY_OK) {
		free(path);
		return status;
	}
	if (strcmp(path, "/") == 0)
		path[0] = '\0';
	*out = ARY_NEW(struct ary_subtree);
	**out = (struct ary_subtree){root, path};
	return ARY_OK;
}

void ary_subtree_close(struct ary_subtree *tree)
{
	if (tree == NULL)
		return;
	ary_dir_close(tree->root);
	free(tree->path);
	free(tree);
}

static enum ary_status join(const char *folder, struct ary_bytes name,
			    char out[ARY_SUBTREE_PATH_BYTES], struct ary_error *err)
{
	int size = snprintf(out, ARY_SUBTREE_PATH_BYTES, "%s/%.*s", folder, (int)name.size,
			    (const char *)name.data);

	return size < ARY_SUBTREE_PATH_BYTES
		       ? ARY_OK
		       : ary_fail_errno(err, ENAMETOOLONG, "cannot open %.100s...", out);
}

static void leave(const struct ary_subtree *tree, struct posix_dir *dir)
{
	if (&dir->dir != tree->root)
		ary_dir_close(&dir->dir);
}

/* Opens the folder PATH. Pass *OUT to `leave` whatever the result. */
static enum ary_status enter(const struct ary_subtree *tree, struct ary_bytes path,
			     struct posix_dir **out, struct ary_error *err)
{
	*out = (struct posix_dir *)tree->root;
	while (path.size > 0) {
		char child[ARY_SUBTREE_PATH_BYTES];
		enum ary_status status =
			join((*out)->path, ary_bytes_cut(path, '/', &path), child, err);

		if (status != ARY_OK)
			return status;
		const char *name = child + strlen((*out)->path) + 1;
		ARY_CHECK(strcmp(name, "..") != 0);
		int fd = ary_posix_open_directory((*out)->fd, name, O_NOFOLLOW);
		if (fd < 0)
			return ary_fail_errno(err, errno, "cannot open directory %s", child);
		leave(tree, *out);
		*out = ARY_NEW(struct posix_dir);
		**out = (struct posix_dir){.dir = *tree->root, .fd = fd, .path = ary_strdup(child)};
		status = ary_posix_owner_find(*out, err);
		if (status != ARY_OK)
			return status;
	}
	return ARY_OK;
}

/* Returns the folder of PATH, and sets *NAME_OUT to the last name. */
static struct ary_bytes split(const char *path, const char **name_out)
{
	const char *slash = strrchr(path, '/');

	*name_out = slash != NULL ? slash + 1 : path;
	return (struct ary_bytes){(const uint8_t *)path, (size_t)(*name_out - path)};
}

static enum ary_subtree_kind kind_of(mode_t mode)
{
	if (S_ISREG(mode))
		return ARY_SUBTREE_FILE;
	if (S_ISDIR(mode))
		return ARY_SUBTREE_FOLDER;
	return S_ISLNK(mode) ? ARY_SUBTREE_LINK : ARY_SUBTREE_SPECIAL;
}

enum ary_status ary_subtree_stat(const struct ary_subtree *tree, const char *path,
				 enum ary_subtree_kind *out, struct ary_error *err)
{
	struct posix_dir *dir;
	const char *name;
	struct stat info = {.st_mode = 0};
	enum ary_status status = enter(tree, split(path, &name), &dir, err);

	if (status == ARY_OK &&
	    fstatat(dir->fd, name, &info, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) != 0)
		status = ary_fail_errno(err, errno, "cannot stat %s/%s", tree->path, path);
	*out = kind_of(info.st_mode);
	leave(tree, dir);
	return status;
}

enum ary_status ary_subtree_resolve(const struct ary_subtree *tree, const char *path, char **out,
				    struct ary_error *err)
{
	const size_t size = strlen(tree->path);
	char link[ARY_SUBTREE_PATH_BYTES];
	enum ary_status status = join(tree->path, ary_bytes_of(path), link, err);

	if (status != ARY_OK)
		return status;
	char *target = realpath(link, NULL);
	if (target == NULL)
		return ary_fail_errno(err, errno == ELOOP || errno == ENOTDIR ? ENOENT : errno,
				      "cannot follow the link %s", link);
	if (strncmp(target, tree->path, size) == 0 && (target[size] == '/' || target[size] == '\0'))
		*out = ary_strdup(target + size + (target[size] == '/'));
	else
		status = ary_fail(err, ARY_DENIED, "the link %s leaves the folder", link);
	free(target);
	return status;
}

enum ary_status ary_subtree_list(const struct ary_subtree *tree, const char *path,
				 ary_name_visit visit, void *context, struct ary_error *err)
{
	struct posix_dir *dir;
	enum ary_status status = enter(tree, ary_bytes_of(path), &dir, err);

	if (status == ARY_OK)
		status = ary_dir_list(&dir->dir, visit, context, err);
	leave(tree, dir);
	return status;
}

enum ary_status ary_subtree_open_file(const struct ary_subtree *tree, const char *path,
				      struct ary_file **out, struct ary_error *err)
{
	struct posix_dir *dir;
	const char *name;
	enum ary_status status = enter(tree, split(path, &name), &dir, err);

	if (status == ARY_OK)
		status = ary_file_open(&dir->dir, name, ARY_OPEN_READ, out, err);
	leave(tree, dir);
	return status;
}
