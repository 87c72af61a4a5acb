# SPDX-License-Identifier: Apache-2.0
# The node image, built by deploy/image. To build it manually, run this in the root of a built checkout:
#
#   docker build --build-arg BASE=rhizome-base -t rhizome -f deploy/Dockerfile node/daemon/target/rhizome
#
# BASE is a Debian-based image with Java 25 or newer; deploy/base-image makes one.
#
# A node keeps everything in /data: rhizome.yaml, roster, keys, models. Nothing else is written, so run
# it with a read-only root and a /tmp in memory; deploy/compose.yaml shows how.
ARG BASE
FROM ${BASE}

RUN groupadd --system --gid 10001 rhizome \
  && useradd --system --uid 10001 --gid rhizome --no-create-home --home-dir /data \
    --shell /usr/sbin/nologin rhizome \
  && install --directory --mode=0750 --owner=rhizome --group=rhizome /data

COPY . /opt/rhizome
# Unpack the engine and create the class archive at build time. Both are read-only at run time.
ENV DJL_CACHE_DIR=/opt/rhizome/engines
RUN /opt/rhizome/bin/rhizome prepare \
  && ln "$DJL_CACHE_DIR"/tokenizers/*/libtokenizers.so "$DJL_CACHE_DIR" \
  && chmod -R a+rX,go-w "$DJL_CACHE_DIR" \
  && echo "A new image upgrades this node, not rhizome upgrade." >/opt/rhizome/CONTAINER \
  && ln -s /opt/rhizome/bin/rhizome /usr/local/bin/rhizome
# With a GPU, DJL would unpack the tokenizer again, into a directory for that GPU.
ENV RUST_LIBRARY_PATH=/opt/rhizome/engines/libtokenizers.so

USER rhizome
VOLUME /data
# HTTP and gRPC for clients; gRPC and gossip for peers.
EXPOSE 8000/tcp 8001/tcp 7700/tcp 7700/udp
HEALTHCHECK --interval=15s --timeout=30s --start-period=30s --retries=2 CMD ["rhizome", "node", "health", "/data"]
ENTRYPOINT ["rhizome"]
CMD ["up", "/data"]
