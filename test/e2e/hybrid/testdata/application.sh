# Writes and reads a row. The arguments are cqlsh, --cqlshrc, its file, the name of the client, and the value.
exec "$1" "$2" "$3" -e "INSERT INTO clients.rows (client, value) VALUES ('$4', '$5'); SELECT value FROM clients.rows WHERE client = '$4'"
