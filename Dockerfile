# SPDX-License-Identifier: MIT
#   docker build -t aryavarth .        the image: no compiler, no root
#   docker build --target test .       runs the tests with the image's libraries
FROM debian:trixie-slim AS build
WORKDIR /src
COPY script/bootstrap script/
COPY script/lib script/lib
RUN script/bootstrap server
COPY . .
RUN autoreconf -i && mkdir /build
WORKDIR /build
# Link-time optimisation (LTO). The objects are fat, so that the tests can link them without it.
RUN /src/configure --disable-tests --with-cluster --with-jose --disable-dependency-tracking \
	CFLAGS='-O2 -flto=auto -ffat-lto-objects' \
	&& make -j"$(nproc)" && make install-strip DESTDIR=/image \
	&& cp /src/debian/copyright /image/usr/local/share/doc/aryavarth

FROM build AS test
# The tests that enumerate cases try one in so many. TESTS names the tests that run; empty: all.
ARG ARYAVARTH_ONE_IN=
ARG ARYAVARTH_SEED
ARG TESTS=
RUN /src/script/bootstrap && chown -R 65532:65532 /src /build
# As in the image: without root, without debug checks, and with the data on a disk.
USER 65532:65532
RUN TMPDIR=/tmp BUILD_DIR=/build CFLAGS=-O2 /src/script/test --with-cluster --with-jose \
	--enable-werror --disable-dchecks --disable-dependency-tracking LDFLAGS='-s -fno-lto' \
	&& rm -r /build/tests

FROM debian:trixie-slim
RUN apt-get update \
	&& apt-get install -y --no-install-recommends \
		ca-certificates libcsv3 libcurl4t64 libgnutls30t64 libjansson4 libjose0 \
		libmicrohttpd12t64 libnettle8t64 libxxhash0 zlib1g \
	&& rm -rf /var/lib/apt/lists/* /var/cache/apt/* \
	&& install -d -m 700 -o 65532 -g 65532 /data
COPY --from=build /image/usr/local/ /usr/local/
USER 65532:65532
# Commands such as undo need temporary files, also on a read-only root. The files can be as large as
# the store, so they belong neither in memory nor in /data. The volume inherits /tmp's mode, 1777.
VOLUME /data /tmp
EXPOSE 8080
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["aryavarth", "health"]
ENTRYPOINT ["aryavarth"]
# Arguments after the image's name replace all of these. To add an option, set its variable.
CMD ["serve", "--dir", "/data", "--listen", "0.0.0.0:8080", "--insecure"]
