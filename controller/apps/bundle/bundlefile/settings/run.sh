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

# merge FILE sets $settings to a private file with the tool's own settings from $own, and then those of FILE.
# On Linux, that file has no name and ends with the tool.
merge() {
  settings=$(mktemp)
  exec 9<"$settings"
  if [ "$settings" -ef /proc/$$/fd/9 ]; then
    rm "$settings"
    settings=/proc/$$/fd/9
  fi
  { cat -- "$own"; echo; locate "$1"; } >"$settings"
}

# edit FILE puts the lines of medusa.ini into its section [cassandra], in place of those with the same keys.
# It also removes sstableloader's stores. Their password would change, and without them it uses the node's.
edit() {
  edited=$(LINES_OF_CSM=$(locate medusa.ini | grep '^[a-z]') awk '
    function key(line) { sub(/[ \t]*[=:].*/, "", line); return tolower(line) }
    BEGIN { ours = ENVIRON["LINES_OF_CSM"]; split(ours, lines, "\n"); for (i in lines) replaced[key(lines[i])] }
    /^\[/ { inside = /^\[cassandra\]/ }
    inside && (key($0) in replaced || key($0) ~ /^sstableloader_[kt]s(pw)?$/) { next }
    { print }
    /^\[cassandra\]/ { print ours; found = 1 }
    END { if (!found) print "[cassandra]\n" ours }' <"$1")
  [ -e "$1.before-csm" ] || cp -p -- "$1" "$1.before-csm"
  printf '%s\n' "$edited" >"$1"
  echo "$1 now uses $CSM_BUNDLE; the original is $1.before-csm"
}

# merge_cqlshrc is merge for a format that allows each section only once. The lines of the bundle replace those with the same keys,
# and its auth provider replaces all of the other.
merge_cqlshrc() {
  merge cqlshrc
  merged=$(awk '
    /^\[auth_provider\]/ && $1 in keys { for (k in lines) if (index(k, $1 SUBSEP) == 1) delete lines[k]; keys[$1] = "" }
    /^\[/ { section = $1; if (!(section in keys)) { order[++count] = section; keys[section] = "" }; next }
    /^[ \t]+[^ \t]/ { lines[last] = lines[last] "\n" $0; next }
    /^[^#; \t]/ {
      key = tolower($0); sub(/[ \t]*[=:].*/, "", key); last = section SUBSEP key
      if (!(last in lines)) keys[section] = keys[section] " " key
      lines[last] = $0
    }
    END {
      for (i = 1; i <= count; i++) {
        print order[i]
        for (j = split(keys[order[i]], names, " "); j > 0; j--) print lines[order[i], names[j]]
      }
    }' "$settings")
  printf '%s\n' "$merged" >"$settings"
}

tool=$1 own=/dev/null options=''
shift

# With a file in its arguments, a tool no longer reads its default one.
home=$(dirname -- "$(readlink -f -- "$(command -v -- "$tool")")")/..
case ${tool##*/} in
cqlsh) options='--cqlshrc' own=${HOME:-}/.cassandra/cqlshrc ;;
dsbulk) options='-f' own=$home/conf/application.conf ;;
sstableloader) options='-f --conf-path' ;;
spark-submit | spark-shell | spark-sql | pyspark)
  options='--properties-file' own=${SPARK_CONF_DIR:-${SPARK_HOME:-$home}/conf}/spark-defaults.conf
  ;;
esac
[ -e "$own" ] || own=/dev/null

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

case ${tool##*/} in
--edit)
  [ -f "${1:-}" ] || fail "--edit needs the path of Medusa's medusa.ini"
  edit "$1"
  ;;
cqlsh)
  case $CSM_BUNDLE in *:*) fail 'the path of this folder has a colon, which PYTHONPATH cannot hold; move the folder' ;; esac
  merge_cqlshrc
  unset SSL_CERTFILE # it would replace the bundle's CAs
  export PYTHONPATH="$CSM_BUNDLE/python${PYTHONPATH:+:$PYTHONPATH}"
  exec "$tool" --cqlshrc "$settings" "$@"
  ;;
dsbulk)
  merge application.conf
  exec "$tool" "$@" -f "$settings"
  ;;
spark-submit | spark-shell | spark-sql | pyspark)
  merge spark.properties
  exec "$tool" --properties-file "$settings" "$@"
  ;;
sstableloader)
  merge sstableloader.yaml
  # It takes a login only as arguments.
  [ ! -s "$CSM_BUNDLE/username" ] || set -- "$@" -u "$(cat "$CSM_BUNDLE/username")" -pw "$(cat "$CSM_BUNDLE/password")"
  exec "$tool" -f "$settings" "$@"
  ;;
cassandra-reaper)
  merge reaper.options
  export JDK_JAVA_OPTIONS="${JDK_JAVA_OPTIONS:-} @$settings"
  exec "$tool" "$@"
  ;;
*)
  export SPRING_CONFIG_IMPORT="${SPRING_CONFIG_IMPORT:+$SPRING_CONFIG_IMPORT,}file:$CSM_BUNDLE/spring.properties"
  exec "$tool" "$@"
  ;;
esac
