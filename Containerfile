# docker build --file Containerfile --tag raft-chat .
# docker run --publish 12380:12380 --volume raft-chat:/var/lib/raft-chat raft-chat
# Podman takes the same arguments, but build with `--format docker`, or it leaves the HEALTHCHECK out.
# deploy/ has compose files for one node and for three.

FROM docker.io/library/python:3.14-slim AS base
RUN apt-get update \
    && apt-get install --yes --no-install-recommends tini \
    && rm -rf /var/lib/apt/lists/*
RUN python3 -m venv /opt/raft-chat

FROM base AS build
RUN apt-get update && apt-get install --yes --no-install-recommends gcc libc6-dev
COPY . /sources
# `--build-arg CFLAGS=-O0` compiles sooner, and gives a slower node.
ARG CFLAGS
# Without isolation, because pip applies no constraints to the tools of an isolated build.
RUN /opt/raft-chat/bin/pip install -c /sources/constraints.txt setuptools cython
RUN /opt/raft-chat/bin/pip wheel -c /sources/constraints.txt --no-build-isolation --wheel-dir /wheels /sources

FROM base
COPY --from=build /wheels /wheels
RUN /opt/raft-chat/bin/pip install --no-index --no-cache-dir /wheels/*.whl \
    && rm -r /opt/raft-chat/lib/*/site-packages/botocore/data
# New volumes take their owner from these directories. The fixed id keeps them usable with later images.
RUN useradd --uid 12380 --user-group --home-dir /var/lib/raft-chat --shell /usr/sbin/nologin raft-chat \
    && install --directory --owner raft-chat --group raft-chat --mode 700 \
        /var/lib/raft-chat /var/backups/raft-chat /etc/raft-chat
# scripts/release/image.py gives the image of a release the settings from here on.
ENV PATH=/opt/raft-chat/bin:/usr/bin:/bin \
    RAFTCHAT_DATA_DIR=/var/lib/raft-chat \
    RAFTCHAT_HOST=0.0.0.0 \
    RAFTCHAT_PORT=12380 \
    RAFTCHAT_LOG_FORMAT=text
USER 12380:12380
VOLUME /var/lib/raft-chat
EXPOSE 12380
# It asks /livez, not /readyz: restarting a node that waits for a majority does not help.
HEALTHCHECK --start-period=120s CMD ["python3", "-I", "-m", "raftchat.cli.liveness"]
# As process 1, the node would leave orphans as zombies, and ignore a stop while it starts. `-s` is for `--init`.
ENTRYPOINT ["tini", "-s", "--", "raft-chat"]
CMD ["serve"]
