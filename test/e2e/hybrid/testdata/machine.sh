# A machine on which the paths, names and ports of the pages are real, in namespaces of its own. It plays all hosts, and has what packages, DNS and an
# administrator would bring. $1 is the folder that becomes /etc/cassandra.
set -e
ip link set lo up
ip addr add 10.0.0.1/32 dev lo
ip addr add 10.0.0.11/32 dev lo
mount -t tmpfs -o mode=755 tmpfs /media
cp -a /etc /media/etc
mount --bind /media/etc /etc
mount -t tmpfs -o mode=755 tmpfs /media
mount -t tmpfs -o mode=755 tmpfs /var/lib
mount -t tmpfs -o mode=755 tmpfs /var/log
cat >> /etc/passwd <<'END'
csm:x:0:0::/var/lib/csm:/bin/sh
cassandra:x:0:0::/var/lib/cassandra:/bin/sh
END
cat > /etc/hosts <<END
127.0.0.1 localhost $(hostname)
10.0.0.1 n1.example.net
10.0.0.11 csm1.example.net
END
mkdir -p /etc/csm /etc/cassandra /var/lib/csm /media/alice /media/bob /media/dora /media/transfer
mount --bind "$1" /etc/cassandra
mkdir -p /etc/cassandra/tls
echo ready
exec sleep infinity
