#!/bin/sh
echo ok > /srv/www/api/health
echo "not Grafana, on $(hostname)" > /srv/www/index.html
trap 'exit 0' TERM
busybox httpd -f -p 3000 -h /srv/www &
wait
