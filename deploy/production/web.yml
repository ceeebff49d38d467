# The certificate and the users of Tandem's port. "htpasswd -nBC 10 admin" prints a hash after the colon.
tls_server_config: { cert_file: tandem.crt, key_file: tandem.key }
basic_auth_users:
  admin: HASH # YOURS
  prometheus: HASH # YOURS
