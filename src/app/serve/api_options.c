/* SPDX-License-Identifier: MIT */
#include "app/serve/api_options.h"

#include "net/socket.h"

/* Returns the allowed names for the Host header, or NULL for any. On a non-loopback address, the
 * default is any name: in a container network, for example, the platform chooses the names. */
static const char *host_names(const struct ary_config *config)
{
	if (*config->host_names == '\0' && !ary_address_is_loopback(&config->listen))
		return NULL;
	return config->host_names;
}

struct ary_api *ary_serve_create_api(const struct ary_config *config,
				     const struct ary_fd_limits *limits)
{
	struct ary_api_options options = {
		.env = ary_env_posix(),
		.key_bytes_max = config->max_key_bytes,
		.value_bytes_max = config->max_value_bytes,
		.target_bytes_max = config->max_target_bytes,
		.header_bytes_max = config->max_header_bytes,
		.header_fields_max = config->max_header_fields,
		.flight_bytes_max = config->flight_bytes_max,
		.watchers_max = limits->watchers,
		.user_writes = config->user_writes,
		.user_streams = config->user_streams,
		.gzip_bytes_min = config->gzip_bytes_min,
		.cors_origin = *config->cors_origin ? config->cors_origin : NULL,
		.host_names = host_names(config),
		.version = PACKAGE_VERSION,
		.default_ttl_ms = config->default_ttl_seconds * 1000,
		.cache_bytes = config->cache_bytes,
		.awaits_data = config->await_data,
		.is_encrypted = *config->tls_cert != '\0',
	};

	return ary_api_create(&options);
}
