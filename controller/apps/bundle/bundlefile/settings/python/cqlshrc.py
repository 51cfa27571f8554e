"""Prints the user's cqlshrc, which is the argument, with the bundle's from standard input on top. cqlsh reads only one file."""
import configparser
import os
import sys

path = sys.argv[1]
own, bundle, merged = (configparser.RawConfigParser() for _ in range(3))
bundle.read_file(sys.stdin)
try:
    own.read(path)
except configparser.Error as error:
    # The error's text quotes a line, which may hold a password.
    sys.exit("run.sh: cannot parse %s (%s); correct it" % (path, type(error).__name__))

# cqlsh looks for that file beside the cqlshrc.
merged["authentication"] = {"credentials": os.path.join(os.path.dirname(path), "credentials").replace("%", "%%")}

# These sections would add a CA or replace the verifier. The others bring along the values of [DEFAULT].
merged.read_dict({name: own[name] for name in own.sections() if name not in ("ssl", "certfiles", "auth_provider")})

if bundle.has_option("authentication", "credentials"):
    merged.remove_option("authentication", "username")
    merged.remove_option("authentication", "password")

merged.read_dict(bundle)
merged.write(sys.stdout)
