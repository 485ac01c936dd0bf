/* SPDX-License-Identifier: MIT */
/* `export --format`. The whole file is made in memory, so that a failure prints none of it. */
#include "app/variables/variables.h"

#include "app/formats/env.h"
#include "app/options/console.h"
#include "log/json_string.h"

struct file_format {
	const char *name;
	bool (*is_name)(struct ary_bytes name);
	/* Appends one variable to OUT, which has the earlier ones. */
	enum ary_status (*append)(struct ary_bytes name, struct ary_bytes value,
				  struct ary_buf *out, struct ary_error *err);
	const char *trailer;
	const char *hint; /* follows the refused keys */
};

static bool is_member_name(struct ary_bytes name)
{
	return name.size > 0 && ary_json_string_valid(name);
}

static enum ary_status append_member(struct ary_bytes name, struct ary_bytes value,
				     struct ary_buf *out, struct ary_error *err)
{
	if (!ary_buf_printf(out, "%c\n  ", out->size == 0 ? '{' : ',') ||
	    !ary_json_string_append(out, name) || !ary_buf_printf(out, ": ") ||
	    !ary_json_string_append(out, value))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	return ARY_OK;
}

static const struct file_format formats[] = {
	{"env", ary_env_is_shell_name, ary_env_write, "",
	 "--format json takes any text, and export without --format any value"},
	{"docker", ary_env_is_shell_name, ary_env_write_docker, "",
	 "pass such a variable with 'aryavarth run PREFIX -- docker run -e NAME'"},
	{"json", is_member_name, append_member, "\n}\n", "export without --format takes any value"},
};

static enum ary_exit print_file(const struct file_format *format,
				const struct ary_variables *variables)
{
	struct ary_buf file = {.size = 0};
	enum ary_exit code = ARY_EXIT_OK;
	struct ary_error err;

	for (size_t i = 0; i < variables->count; i++) {
		const struct ary_variable *item = &variables->items[i];

		if (item->defect != NULL)
			code = ary_variables_refuse(item, item->defect);
		else if (!ary_json_string_valid(item->value))
			code = ary_variables_refuse(item, "the value is not UTF-8");
		else if (format->append(item->name, item->value, &file, &err) != ARY_OK)
			code = ary_variables_refuse(item, err.text);
	}
	if (code == ARY_EXIT_OK) {
		ary_console_write(ary_buf_view(&file));
		ary_console_write(ary_bytes_of(format->trailer));
	} else {
		ary_warn("nothing was exported; %s", format->hint);
	}
	ary_buf_release(&file);
	return code;
}

static enum ary_exit export_as(const struct ary_config *config, const struct file_format *format)
{
	struct ary_variables variables = {.config = config, .is_name = format->is_name};
	enum ary_exit code = ary_variables_load(&variables, &config->prefix, 1);

	if (code == ARY_EXIT_OK)
		code = print_file(format, &variables);
	ary_variables_release(&variables);
	return code;
}

enum ary_exit ary_variables_export(const struct ary_config *config)
{
	for (size_t i = 0; i < sizeof(formats) / sizeof(*formats); i++)
		if (strcmp(config->export_format, formats[i].name) == 0)
			return export_as(config, &formats[i]);
	return ary_complain(ARY_EXIT_USAGE,
			    "--format must be env, docker or json; leave it out for JSON lines");
}
