#!/bin/sh
# Runs a tool with its settings from this folder. The tool keeps its working directory. README.txt lists the tools.
set -eu

fail() { printf 'run.sh: %s\n' "$1" >&2; exit 2; }

[ $# -gt 0 ] || fail 'usage: sh run.sh TOOL [ARGUMENT...], or sh run.sh --edit MEDUSA.INI'
CSM_BUNDLE=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
export CSM_BUNDLE
case $CSM_BUNDLE in
*[\\\"\$%\&\|,[:cntrl:]]*) fail 'the path of this folder has one of \ " $ % & | , which settings cannot hold; move the folder' ;;
esac

# locate FILE prints settings with full paths. A path is a value that starts with ./ or file:./
locate() { sed "s|^\([^=:]*[=:] *\"\{0,1\}\(file:\)\{0,1\}\)\./|\1$CSM_BUNDLE/|" "$CSM_BUNDLE/$1"; }

# save LINE... sets $settings to a private file with these lines. On Linux, that file has no name and ends with the tool.
save() {
  settings=$(mktemp)
  exec 9<"$settings"
  if [ "$settings" -ef /proc/$$/fd/9 ]; then
    rm "$settings"
    settings=/proc/$$/fd/9
  fi
  printf '%s\n' "$@" >"$settings"
}

# include FILE prints a line of HOCON. A URL can hold any path, and the parser does not guess its extension.
include() {
  case $1 in /*) ;; *) set -- "$(pwd -P)/$1" ;; esac
  echo "include required(url(\"file:/$(printf %s "${1#/}" | od -An -v -tx1 | tr -dc 0-9a-f | sed 's/../%&/g')\"))"
}

# edit FILE ends its section [cassandra] with the lines of medusa.ini, in place of those with the same keys.
# It also removes sstableloader's stores. Their password would change, and without them it uses the node's.
edit() {
  edited=$(LINES_OF_CSM=$(locate medusa.ini | grep '^[a-z]') awk '
    function key(line) { gsub(/^[ \t]*|[ \t]*[=:].*/, "", line); return tolower(line) }
    BEGIN { ours = ENVIRON["LINES_OF_CSM"]; split(ours, lines, "\n"); for (i in lines) replaced[key(lines[i])] }
    /^\[/ { if (inside) print ours; inside = /^\[cassandra\]/; found += inside }
    !inside || !(key($0) in replaced || key($0) ~ /^sstableloader_[kt]s(pw)?$/)
    END { if (!found) print "[cassandra]"; if (!found || inside) print ours }' <"$1")
  [ -e "$1.before-csm" ] || cp -p -- "$1" "$1.before-csm"
  printf '%s\n' "$edited" >"$1"
  echo "$1 now uses $CSM_BUNDLE; the original is $1.before-csm"
}

tool=$1 name=${1##*/} own='' options=''
shift
case $name in
cqlsh) options='--cqlshrc' ;;
dsbulk) options='-f' ;;
sstableloader) options='-f --conf-path' ;;
spark-submit | spark-shell | spark-sql | pyspark) name=spark options='--properties-file' ;;
esac

# These tools read only one file, so take the caller's out of the arguments.
is_file=false
for argument; do
  shift
  if $is_file; then
    own=$argument is_file=false
    continue
  fi
  for option in $options; do
    case $argument in
    "$option") is_file=true ;;
    "$option"=*) own=${argument#*=} && continue 2 ;;
    esac
  done
  $is_file || set -- "$@" "$argument"
done
[ -z "$own" ] || [ -r "$own" ] || fail "cannot read $own"

case $name in
--edit)
  [ -f "${1:-}" ] || fail "--edit needs the path of Medusa's medusa.ini"
  edit "$1"
  ;;
cqlsh)
  case $CSM_BUNDLE in *:*) fail 'the path of this folder has a colon, which PYTHONPATH cannot hold; move the folder' ;; esac
  text=$(locate cqlshrc | python3 -I "$CSM_BUNDLE/python/cqlshrc.py" "${own:-${HOME:-}/.cassandra/cqlshrc}")
  save "$text"
  unset SSL_CERTFILE SSL_VALIDATE
  export PYTHONPATH="$CSM_BUNDLE/python${PYTHONPATH:+:$PYTHONPATH}"
  exec "$tool" --cqlshrc "$settings" "$@"
  ;;
dsbulk)
  text='include classpath("application")'
  [ -z "$own" ] || text=$(include "$own")
  save "$text" "$(include "$CSM_BUNDLE/dsbulk.conf")"
  exec "$tool" "$@" -f "$settings"
  ;;
spark)
  home=${SPARK_HOME:-$(dirname -- "$(readlink -f -- "$(command -v -- "$tool")")")/..}
  own=${own:-${SPARK_CONF_DIR:-$home/conf}/spark-defaults.conf}
  # A cloud bundle or a driver's profile would replace the bundle's TLS, and no later line can unset them.
  text=$([ ! -e "$own" ] || LC_ALL=C sed '/^[[:space:]]*spark\.cassandra\.connection\.config\./d' <"$own")
  save "$text" '' "$(locate spark.properties)"
  exec "$tool" --properties-file "$settings" "$@"
  ;;
sstableloader)
  text=$(cat -- "${own:-/dev/null}")
  save "$text" "$(locate sstableloader.yaml)"
  # It takes a login only as arguments, and uses the first.
  [ ! -s "$CSM_BUNDLE/username" ] || set -- -u "$(cat "$CSM_BUNDLE/username")" -pw "$(cat "$CSM_BUNDLE/password")" "$@"
  exec "$tool" -f "$settings" "$@"
  ;;
cassandra-reaper)
  save "$(locate reaper.options)"
  export JDK_JAVA_OPTIONS="${JDK_JAVA_OPTIONS:-} @$settings"
  exec "$tool" "$@"
  ;;
*)
  # Spring Boot prefers variables to files.
  unset SPRING_CASSANDRA_SSL_ENABLED SPRING_CASSANDRA_SSL_BUNDLE SPRING_CASSANDRA_SSL_VERIFYHOSTNAME SPRING_CASSANDRA_SSL_VERIFY_HOSTNAME
  [ ! -s "$CSM_BUNDLE/username" ] || unset SPRING_CASSANDRA_USERNAME SPRING_CASSANDRA_PASSWORD
  export SPRING_CONFIG_IMPORT="${SPRING_CONFIG_IMPORT:+$SPRING_CONFIG_IMPORT,}file:$CSM_BUNDLE/spring.properties"
  exec "$tool" "$@"
  ;;
esac
