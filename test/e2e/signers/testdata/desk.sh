#!/bin/sh
# A signer that signs for 24 hours. The file "mode" makes it rude, and "shift" moves its clock by some seconds.
cd "$(dirname "$0")" || exit 3
mode=$(cat mode)
[ "$mode" = down ] && exit 3

echo "$CSM_OPERATION" >>calls
[ "$mode" = pending ] && echo ticket && exit 1

at() { date -u -d "@$(($(date +%s) + $(cat shift) + $1))" +%Y%m%d%H%M%SZ; }
cat >last.csr
openssl ca -batch -notext -config desk.cnf -extensions server -startdate "$(at -60)" -enddate "$(at 86400)" -in last.csr -out last.pem || exit 2
echo signed >>calls

[ "$mode" = slow ] && sleep 15
cat last.pem
