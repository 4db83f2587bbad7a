#!/bin/bash
# Writes the certificates, keys and revocation lists of TlsOptionsTest into the directory $1.
set -euo pipefail
cd -- "$1"
umask 077
export PASS='sesame ouvre'

key() { openssl genpkey -quiet -out "$1.key" -algorithm "${@:2}"; }
sign() { openssl req -x509 -key "$1.key" -out "$1.crt" -subj "/CN=$2" -CA "$3.crt" -CAkey "$3.key" "${@:4}"; }
as_ca() { openssl ca -config ca.cnf -name ca -cert ca.crt -keyfile ca.key -md sha256 -crldays 1 "$@"; }

for name in ca other middle server ec chained foreign; do key "$name" EC -pkeyopt ec_paramgen_curve:P-256; done
key p384 EC -pkeyopt ec_paramgen_curve:P-384
key rsa RSA
key pss RSA-PSS
key ed25519 ED25519
for name in ca other; do openssl req -x509 -key "$name.key" -out "$name.crt" -subj "/CN=$name"; done
sign server a ca -addext subjectAltName=IP:127.0.0.1
for name in ec p384 rsa pss ed25519; do sign "$name" bycert ca; done
sign middle middle ca
sign chained bycert middle
cat middle.crt >>chained.crt
sign foreign bycert other

for name in ec rsa; do
  openssl pkey -in "$name.key" -traditional -out "$name.traditional"
  openssl "$name" -in "$name.key" -outform DER -out "$name.der"
  openssl pkcs8 -topk8 -nocrypt -in "$name.key" -outform DER -out "$name.pk8"
  for cipher in aes128 aes192 aes256 des3; do
    openssl pkey -in "$name.key" "-$cipher" -passout env:PASS -out "$name.$cipher"
    openssl pkey -in "$name.key" "-$cipher" -passout env:PASS -traditional -out "$name.traditional-$cipher"
  done
done
openssl pkcs8 -topk8 -in ec.key -v1 PBE-SHA1-3DES -passout pass:ascii -out ec.pkcs12
openssl pkcs8 -topk8 -in ec.key -v2 aes128 -v2prf hmacWithSHA1 -passout env:PASS -out ec.sha1
openssl pkcs8 -topk8 -in ec.key -scrypt -passout env:PASS -out ec.scrypt
{ openssl ecparam -name prime256v1 && cat ec.traditional; } >ec.parameters
sed 's/$/\r/' rsa.traditional-aes256 >rsa.crlf

printf '[ca]\ndatabase = index\n' >ca.cnf
touch index
mkdir clean revoked empty
as_ca -gencrl -out clean/ca.crl
as_ca -gencrl -crl_lastupdate 20200101000000Z -crl_nextupdate 20200102000000Z -out expired.crl
as_ca -revoke server.crt
as_ca -gencrl -out revoked/ca.crl
openssl rehash clean revoked
