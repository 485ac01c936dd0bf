# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Builds the image: with Docker where it has an engine, and elsewhere with buildah.

has_docker() {
	docker info >/dev/null 2>&1
}

# build_image FOLDER OPTION...: builds the Dockerfile in FOLDER.
build_image() {
	if has_docker; then
		DOCKER_BUILDKIT=1 docker build --progress plain "${@:2}" "$1"
	else
		# The OCI format has no health check.
		buildah bud --isolation chroot --format docker --layers "${@:2}" "$1"
	fi
}
