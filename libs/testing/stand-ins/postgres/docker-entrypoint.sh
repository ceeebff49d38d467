#!/bin/bash
# As in the public image, the first start makes a superuser, and a database of the same name.
set -eu
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  user=${POSTGRES_USER:-postgres}
  initdb --no-sync --username="$user" --pwfile=<(echo "$POSTGRES_PASSWORD")
  [ "$user" = postgres ] || echo "CREATE DATABASE \"$user\"" | postgres --single -F postgres
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
fi
exec "$@"
