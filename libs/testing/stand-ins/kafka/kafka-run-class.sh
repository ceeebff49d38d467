#!/bin/sh
# The flags favour a quick start.
exec java -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:MetaspaceSize=128m -XX:-UsePerfData \
  -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -cp '/opt/kafka/libs/*' "$@"
