"""Prints the user's cqlshrc, which is the argument, with the bundle's from standard input on top. cqlsh reads only one file."""
import configparser
import os
import sys

path = os.path.expanduser(sys.argv[1])
settings = configparser.RawConfigParser()
try:
    settings.read(path)
except configparser.Error as error:
    # The error's text quotes a line, which may hold a password.
    sys.exit("run.sh: cannot parse %s (%s); correct it" % (path, type(error).__name__))

# These would add a CA or replace the login, although the bundle has no key of the same name.
for section in "ssl", "certfiles", "auth_provider":
    settings.remove_section(section)
for section in filter(settings.__contains__, ["DEFAULT", "authentication"]):
    settings.remove_option(section, "username")
    settings.remove_option(section, "password")

# The copy has the values of [DEFAULT] in each of the user's sections, so they do not reach the bundle's auth provider.
merged = configparser.RawConfigParser()
merged.read_dict({section: settings[section] for section in settings.sections()})
merged.read_file(sys.stdin)
merged.write(sys.stdout)
