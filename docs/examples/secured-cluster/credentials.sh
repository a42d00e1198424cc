# shellcheck shell=sh
# Shell functions that create secrets and certificates below the current directory. Load them with ". ./credentials.sh".

# Only you can read the new files.
umask 077
mkdir -p secrets tls

# secret NAME... creates a secret for each caller.
secret() {
    for name in "$@"; do
        openssl rand -hex 32 > "secrets/$name"
    done
}

# authority NAME creates a certificate authority that is valid for ten years.
authority() {
    openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj "/CN=$1" \
        -addext keyUsage=critical,keyCertSign -keyout "tls/$1.key" -out "tls/$1.crt"
}

# issue NAME AUTHORITY ADDRESSES creates a certificate that is valid for one year.
issue() {
    printf '%s\n' "subjectAltName=$3" extendedKeyUsage=serverAuth,clientAuth > "tls/$1.ext"
    openssl req -new -newkey rsa:2048 -nodes -subj "/CN=$1" -keyout "tls/$1.key" -out "tls/$1.csr"
    openssl x509 -req -days 365 -in "tls/$1.csr" -extfile "tls/$1.ext" \
        -CA "tls/$2.crt" -CAkey "tls/$2.key" -CAcreateserial -out "tls/$1.crt"
}
