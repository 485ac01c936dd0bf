/* SPDX-License-Identifier: MIT */
/* Promise: a flag overrides the environment, which overrides the default. Every default is a valid
 * value of its option. An invalid value is refused with the option's name. */
/* Tier: asan */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/command.h"
#include "app/options/config.h"
#include "lib/test.h"

enum { WORDS_MAX = 8, TEXT_BYTES = 128 };

/* Loads the words, given as one text with single spaces, for COMMAND. */
static enum ary_status load(uint64_t command, const char *text, struct ary_config *out,
			    struct ary_error *err)
{
	/* The words must outlive the configuration, which borrows them. */
	static char line[TEXT_BYTES];
	char *words[WORDS_MAX] = {NULL};
	char *rest = line;
	int count = 0;

	assert_true(snprintf(line, sizeof(line), "%s", text) < (int)sizeof(line));
	for (char *word; count < WORDS_MAX && (word = strsep(&rest, " ")) != NULL;)
		words[count++] = word;
	return ary_config_load(command, *text ? count : 0, words, out, err);
}

static void expect_refused(uint64_t command, const char *text, const char *named)
{
	struct ary_config config;
	struct ary_error err = {.status = ARY_OK};

	assert_int_equal(load(command, text, &config, &err), ARY_INVALID);
	assert_non_null(strstr(err.text, named));
}

TEST(serve_without_options_gets_the_default_directory_address_and_limits)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_SERVE, "", &config, NULL), ARY_OK);
	assert_string_equal(config.dir, "./data");
	assert_string_equal(config.listen.host, "127.0.0.1");
	assert_int_equal(config.listen.port, 8080);
	assert_int_equal(config.durability, ARY_DURABILITY_ALWAYS);
	assert_int_equal(config.rotate_bytes, ARY_GIB);
	assert_int_equal(config.compact_stale_bytes, 256 * ARY_MIB);
	assert_int_equal(config.max_key_bytes, 1024);
	assert_int_equal(config.max_value_bytes, 64 * ARY_MIB);
	assert_int_equal(config.log_level, ARY_DIAG_INFO);
	assert_false(config.insecure);
	ary_config_release(&config);
}

/* Loads WORD as an option of the first command that OPTION is for. */
static enum ary_status load_one(const struct ary_option *option, char *word, struct ary_config *out)
{
	char server[] = "--server=http://host";
	char *words[] = {word, server};
	uint64_t command = option->commands & (0u - option->commands);

	return ary_config_load(command, (option->commands & ARY_FOR_SERVER) != 0 ? 2 : 1, words,
			       out, NULL);
}

TEST(every_default_is_accepted_as_a_flag)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	for (size_t i = 0; i < count; i++) {
		struct ary_config config;
		char word[TEXT_BYTES];

		/* These have none. */
		if (!*options[i].fallback &&
		    (options[i].kind == ARY_KIND_URL || options[i].kind == ARY_KIND_ADDRESS ||
		     options[i].min > 0))
			continue;
		snprintf(word, sizeof(word), "--%s=%s", options[i].flag, options[i].fallback);
		assert_int_equal(load_one(&options[i], word, &config), ARY_OK);
		ary_config_release(&config);
	}
}

/* A script passes an empty word if its variable is not set. */
TEST(empty_value_of_tokens_dir_or_exec_is_refused)
{
	expect_refused(ARY_FOR_SERVE, "--tokens=", "--tokens needs a value");
	expect_refused(ARY_FOR_SERVE, "--dir=", "--dir needs a value");
	expect_refused(ARY_FOR_WATCH, "--exec=", "--exec needs a value");
}

static bool has_range(const struct ary_option *option)
{
	return option->kind == ARY_KIND_SIZE || option->kind == ARY_KIND_COUNT ||
	       option->kind == ARY_KIND_DURATION || option->kind == ARY_KIND_SECONDS;
}

static enum ary_status load_number(const struct ary_option *option, uint64_t number)
{
	struct ary_config config;
	char word[TEXT_BYTES];
	enum ary_status status;

	snprintf(word, sizeof(word), "--%s=%" PRIu64, option->flag, number);
	status = load_one(option, word, &config);
	if (status == ARY_OK)
		ary_config_release(&config);
	return status;
}

TEST(option_ranges_include_both_bounds)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	for (size_t i = 0; i < count; i++) {
		if (!has_range(&options[i]))
			continue;
		assert_int_equal(load_number(&options[i], options[i].min), ARY_OK);
		assert_int_equal(load_number(&options[i], options[i].max), ARY_OK);
		if (options[i].min > 0)
			assert_int_equal(load_number(&options[i], options[i].min - 1), ARY_INVALID);
		if (options[i].max < UINT64_MAX)
			assert_int_equal(load_number(&options[i], options[i].max + 1), ARY_INVALID);
	}
}

TEST(flag_overrides_environment_which_overrides_default)
{
	struct ary_config config;

	setenv("ARYAVARTH_ROTATE_BYTES", "4096", 1);
	assert_int_equal(load(ARY_FOR_SET, "--rotate-bytes 2048 k v", &config, NULL), ARY_OK);
	assert_int_equal(config.rotate_bytes, 2048);
	ary_config_release(&config);
	assert_int_equal(load(ARY_FOR_SET, "k v", &config, NULL), ARY_OK);
	assert_int_equal(config.rotate_bytes, 4096);
	ary_config_release(&config);
	setenv("ARYAVARTH_ROTATE_BYTES", "", 1);
	assert_int_equal(load(ARY_FOR_SET, "k v", &config, NULL), ARY_OK);
	assert_int_equal(config.rotate_bytes, ARY_GIB);
	ary_config_release(&config);
	unsetenv("ARYAVARTH_ROTATE_BYTES");
}

TEST(invalid_environment_variable_is_refused_by_name)
{
	setenv("ARYAVARTH_ROTATE_BYTES", "many", 1);
	expect_refused(ARY_FOR_SET, "k v", "ARYAVARTH_ROTATE_BYTES");
	unsetenv("ARYAVARTH_ROTATE_BYTES");
}

TEST(environment_variables_that_do_not_apply_to_the_command_are_ignored)
{
	struct ary_config config;

	setenv("ARYAVARTH_LISTEN", "nonsense:nonsense", 1);
	setenv("ARYAVARTH_PREFIX", "a", 1);
	assert_int_equal(load(ARY_FOR_LIST, "", &config, NULL), ARY_OK);
	assert_string_equal(config.prefix, "");
	ary_config_release(&config);
	unsetenv("ARYAVARTH_LISTEN");
	unsetenv("ARYAVARTH_PREFIX");
}

TEST(options_are_accepted_before_and_between_positional_arguments)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_SET, "--dir a key --durability=never value", &config, NULL),
			 ARY_OK);
	assert_string_equal(config.dir, "a");
	assert_int_equal(config.durability, ARY_DURABILITY_NEVER);
	assert_int_equal(config.argument_count, 2);
	assert_string_equal(config.arguments[0], "key");
	assert_string_equal(config.arguments[1], "value");
	ary_config_release(&config);
}

TEST(two_dashes_end_the_options)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_SET, "--dir=a -- --dir -", &config, NULL), ARY_OK);
	assert_string_equal(config.dir, "a");
	assert_int_equal(config.argument_count, 2);
	assert_string_equal(config.arguments[0], "--dir");
	assert_string_equal(config.arguments[1], "-");
	ary_config_release(&config);
}

TEST(last_value_of_a_repeated_option_wins)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_GET, "--dir=a --dir b k", &config, NULL), ARY_OK);
	assert_string_equal(config.dir, "b");
	ary_config_release(&config);
}

TEST(boolean_takes_a_value_only_after_an_equals_sign)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_SERVE, "--insecure --threads 3", &config, NULL), ARY_OK);
	assert_true(config.insecure);
	assert_int_equal(config.threads, 3);
	ary_config_release(&config);
	assert_int_equal(load(ARY_FOR_SERVE, "--insecure=false", &config, NULL), ARY_OK);
	assert_false(config.insecure);
	ary_config_release(&config);
	assert_int_equal(load(ARY_FOR_SERVE, "--insecure=True", &config, NULL), ARY_OK);
	assert_true(config.insecure);
	ary_config_release(&config);
}

TEST(unknown_option_or_invalid_value_is_refused_by_name)
{
	expect_refused(ARY_FOR_GET, "--nonsense k", "--nonsense");
	expect_refused(ARY_FOR_GET, "-x k", "-x");
	expect_refused(ARY_FOR_GET, "--di=a k", "--di");
	expect_refused(ARY_FOR_GET, "--listen 1 k", "--listen");
	expect_refused(ARY_FOR_GET, "k --dir", "--dir needs a value");
	expect_refused(ARY_FOR_SET, "--rotate-bytes= k v", "--rotate-bytes");
	expect_refused(ARY_FOR_SET, "--rotate-bytes -1 k v", "--rotate-bytes");
	expect_refused(ARY_FOR_SET, "--rotate-bytes 12 k v", "512 to 1TiB");
	expect_refused(ARY_FOR_SET, "--rotate-bytes 10MB k v",
		       "'10MB' is ambiguous; write 10M for");
	expect_refused(ARY_FOR_SET, "--durability soon k v", "always, interval or never");
	expect_refused(ARY_FOR_SERVE, "--listen host:99999", "--listen");
	expect_refused(ARY_FOR_SERVE, "--cors-origin a\r\nb", "--cors-origin");
	expect_refused(ARY_FOR_SERVE, "--cors-origin example.com", "as https://example.com");
	expect_refused(ARY_FOR_SERVE, "--cors-origin http://a,http://b/c", "--cors-origin");
	expect_refused(ARY_FOR_SERVE, "--cors-origin http://a//", "--cors-origin");
	expect_refused(ARY_FOR_SERVE, "--cors-origin http://A", "--cors-origin");
	expect_refused(ARY_FOR_SERVE, "--cors-origin http://", "--cors-origin");
	expect_refused(ARY_FOR_SERVE, "--host-names https://a.org", "as example.com");
	expect_refused(ARY_FOR_SERVE, "--host-names a.org,b.org/", "--host-names");
	expect_refused(ARY_FOR_SERVE, "--insecure=maybe", "--insecure");
	expect_refused(ARY_FOR_SERVE, "--log-level loud", "--log-level");
}

TEST(valid_cors_origin_and_host_name_lists_are_accepted)
{
	static const char *const texts[] = {
		"--cors-origin=",
		"--cors-origin *",
		"--cors-origin null,http://[::1]:80",
		"--cors-origin https://a.example:8443,http://localhost",
		"--host-names=",
		"--cors-origin https://a.example/,http://b:80/",
		"--host-names *",
		"--host-names a.org,B-c.example:80,aryavarth.",
	};
	struct ary_config config;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		assert_int_equal(load(ARY_FOR_SERVE, texts[i], &config, NULL), ARY_OK);
		ary_config_release(&config);
	}
}

static void expect_store(const char *text, bool on_server, const char *dir, const char *server)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_GET, text, &config, NULL), ARY_OK);
	assert_int_equal(config.on_server, on_server);
	if (dir != NULL)
		assert_string_equal(config.dir, dir);
	if (server != NULL)
		assert_string_equal(config.server, server);
	ary_config_release(&config);
}

TEST(dir_or_server_flag_overrides_the_environment)
{
	expect_store("k", false, "./data", NULL);
	expect_store("k --server http://a", true, NULL, "http://a");
	setenv("ARYAVARTH_SERVER", "http://b", 1);
	expect_store("k", true, NULL, "http://b");
	expect_store("k --server http://a", true, NULL, "http://a");
	expect_store("k --dir c", false, "c", NULL);
	setenv("ARYAVARTH_DIR", "d", 1);
	expect_store("k", true, NULL, "http://b");
	expect_store("k --dir c", false, "c", NULL);
	expect_refused(ARY_FOR_GET, "k --dir c --server http://a", "--dir and --server");
	setenv("ARYAVARTH_SERVER", "", 1);
	expect_store("k", false, "d", NULL);
	expect_store("k --server http://a", true, NULL, "http://a");
	unsetenv("ARYAVARTH_SERVER");
	unsetenv("ARYAVARTH_DIR");
}

TEST(inapplicable_flags_are_refused_and_such_variables_ignored)
{
	expect_refused(ARY_FOR_SET, "k v --server http://a --durability never", "--durability");
	expect_refused(ARY_FOR_SET, "k v --server http://a --max-value-bytes 1", "--max-value");
	expect_refused(ARY_FOR_GET, "k --timeout-ms 1000", "--timeout-ms");
	expect_refused(ARY_FOR_EXPORT, "--server http://a --rotate-bytes 1k", "--rotate-bytes");
	setenv("ARYAVARTH_ROTATE_BYTES", "many", 1);
	expect_store("k --server http://a", true, NULL, "http://a");
	unsetenv("ARYAVARTH_ROTATE_BYTES");
	setenv("ARYAVARTH_SERVER", "nonsense", 1);
	expect_store("k --dir c", false, "c", NULL);
	expect_refused(ARY_FOR_GET, "k", "ARYAVARTH_SERVER");
	expect_refused(ARY_FOR_GET, "k --dir c --timeout-ms 1000", "--timeout-ms");
	unsetenv("ARYAVARTH_SERVER");
}

TEST(health_has_its_own_default_server_and_timeout)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_HEALTH, "", &config, NULL), ARY_OK);
	assert_string_equal(config.running_server, "http://127.0.0.1:8080");
	assert_int_equal(config.health_timeout_ms, 3000);
	ary_config_release(&config);
	setenv("ARYAVARTH_SERVER", "http://b", 1);
	assert_int_equal(load(ARY_FOR_HEALTH, "--timeout-ms 7", &config, NULL), ARY_OK);
	assert_string_equal(config.running_server, "http://b");
	assert_int_equal(config.health_timeout_ms, 7);
	ary_config_release(&config);
	unsetenv("ARYAVARTH_SERVER");
	setenv("ARYAVARTH_TLS_CA", "ca.crt", 1);
	assert_int_equal(load(ARY_FOR_HEALTH, "", &config, NULL), ARY_OK);
	assert_string_equal(config.tls_ca, "ca.crt");
	ary_config_release(&config);
	unsetenv("ARYAVARTH_TLS_CA");
}

TEST(probe_listen_is_unset_by_default_and_accepts_a_bare_port)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_SERVE, "", &config, NULL), ARY_OK);
	assert_string_equal(config.probe_listen.host, "");
	ary_config_release(&config);
	assert_int_equal(load(ARY_FOR_SERVE, "--probe-listen 8081", &config, NULL), ARY_OK);
	assert_string_equal(config.probe_listen.host, "127.0.0.1");
	assert_int_equal(config.probe_listen.port, 8081);
	ary_config_release(&config);
}

TEST(error_for_an_invalid_server_url_does_not_echo_its_password)
{
	struct ary_config config;
	struct ary_error err;

	assert_int_equal(load(ARY_FOR_GET, "k --server ftp://me:secret@host", &config, &err),
			 ARY_INVALID);
	assert_non_null(strstr(err.text, "--server takes http://"));
	assert_null(strstr(err.text, "secret"));
	expect_refused(ARY_FOR_GET, "k --server=", "--server takes");
}

TEST(help_wins_over_a_later_invalid_option)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_SET, "--help --nonsense", &config, NULL), ARY_OK);
	assert_true(config.help);
	ary_config_release(&config);
}

TEST(every_option_is_for_some_command)
{
	size_t option_count;
	size_t command_count;
	const struct ary_option *options = ary_options(&option_count);
	const struct ary_command *commands = ary_commands(&command_count);
	uint64_t bits = 0;

	for (size_t i = 0; i < command_count; i++) {
		assert_int_equal(bits & commands[i].bit, 0);
		bits |= commands[i].bit;
	}
	for (size_t i = 0; i < option_count; i++)
		assert_int_not_equal(options[i].commands & bits, 0);
}

TEST(ttl_option_parses_none_as_no_expiry)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_SET, "--ttl 2m --ttl none k v", &config, NULL), ARY_OK);
	assert_int_equal(config.ttl_seconds, 0);
	assert_true(config.is_set[ARY_OPTION_ttl_seconds]);
	ary_config_release(&config);
	expect_refused(ARY_FOR_SET, "--ttl never k v", "or none");
}

TEST(negative_number_is_an_argument_only_after_the_key_of_set_or_incr)
{
	struct ary_config config;

	assert_int_equal(load(ARY_FOR_INCR, "k --dir a -5", &config, NULL), ARY_OK);
	assert_int_equal(config.argument_count, 2);
	assert_string_equal(config.arguments[1], "-5");
	ary_config_release(&config);
	expect_refused(ARY_FOR_INCR, "-5 k", "unknown option '-5'");
	expect_refused(ARY_FOR_INCR, "k -x", "unknown option '-x'");
	assert_int_equal(load(ARY_FOR_SET, "k -.5", &config, NULL), ARY_OK);
	assert_string_equal(config.arguments[1], "-.5");
	ary_config_release(&config);
	expect_refused(ARY_FOR_RM, "k -5", "unknown option '-5'");
}
