"""Makes cqlsh verify the CA and the name of each server.

cassandra-driver 3.29 and later verify neither, and cqlsh asks no driver to check the name.
cqlshrc loads this file as its auth provider. The cqlsh of Cassandra 4.0 has no such setting,
so run.sh also puts this folder on PYTHONPATH, from where Python loads it.
"""
import multiprocessing
import os
import pydoc
import socket
import ssl
import sys

FOLDER = os.path.dirname(os.path.abspath(__file__))


def verify_servers():
    resolve, connect = socket.getaddrinfo, ssl.SSLSocket.connect
    names = {}

    # The driver connects to addresses, but the certificate must have the name that the user gave.
    def remember_name(host, *args, **options):
        found = resolve(host, *args, **options)
        for entry in found:
            names.setdefault(entry[4][0], host)
        return found

    def connect_verified(self, address):
        self.context.verify_mode = ssl.CERT_REQUIRED
        self.context.check_hostname = True
        self.server_hostname = names.get(address[0], address[0])
        connect(self, address)

    socket.getaddrinfo, ssl.SSLSocket.connect = remember_name, connect_verified


def verify_in_workers():
    """The workers of COPY get the password too. Unless they are forked, they must load this file again."""
    if sys.flags.ignore_environment:
        multiprocessing.set_start_method("fork", force=True)
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [FOLDER, os.environ.get("PYTHONPATH")]))


def load_login(path, **login):
    """Returns the auth provider that cqlsh would use if cqlshrc named none."""
    from cqlshlib.authproviderhandling import load_auth_provider

    # That function calls this one, and has the credentials file from cqlsh's options.
    caller = sys._getframe()
    while caller.f_code is not load_auth_provider.__code__:
        caller = caller.f_back
    cred_file = caller.f_locals["cred_file"]

    # With -u for another role, cqlsh must ask for that role's password.
    saved = load_auth_provider(cred_file=cred_file)
    if saved and login.get("username", saved.username) != saved.username:
        cred_file = None
    return load_auth_provider(cred_file=cred_file, **login)


verify_servers()
verify_in_workers()

if "cqlshlib" in sys.modules:
    # cqlshrc has called pydoc.importfile, which returns this entry.
    sys.modules[__name__] = load_login(__file__)
else:
    # That call is still to come. cqlsh adds the values of -u and -p to it, which the original refuses.
    pydoc.importfile = load_login
