/* SPDX-License-Identifier: MIT */
#include "app/serve/exposure.h"

#include "base/diag.h"
#include "env/container.h"

static bool is_open(const struct ary_config *config)
{
	return !ary_address_is_loopback(&config->listen) && *config->tokens == '\0' &&
	       *config->tls_client_ca == '\0';
}

enum ary_status ary_exposure_check(const struct ary_config *config, struct ary_error *err)
{
	if (is_open(config) && !config->insecure)
		return ary_fail(err, ARY_INVALID,
				"--listen %s: anyone who can reach this address could read and "
				"change everything; add --tokens FILE, --tls-client-ca FILE, "
				"or --insecure if you want that",
				config->listen.host);
	return ARY_OK;
}

void ary_exposure_warn(const struct ary_config *config)
{
	if (ary_address_is_loopback(&config->listen)) {
		if (ary_is_in_container())
			ary_diag(ARY_DIAG_WARN, "loopback_in_container", "hint=\"%s\"",
				 "the server listens on loopback, so a published port of this "
				 "container cannot reach it; if you need one, use --listen "
				 "0.0.0.0:PORT, which needs --tokens FILE or --insecure");
	} else if (is_open(config)) {
		ary_diag(ARY_DIAG_WARN, "no_authentication", "hint=\"%s\"",
			 "anyone who can reach this server can read and change everything; add "
			 "--tokens FILE, unless you trust the network");
	} else if (*config->tls_cert == '\0') {
		ary_diag(ARY_DIAG_WARN, "tokens_unencrypted", "hint=\"%s\"",
			 "use HTTPS with --tls-cert and --tls-key, or a proxy with TLS, unless you "
			 "trust the network");
	}
}
