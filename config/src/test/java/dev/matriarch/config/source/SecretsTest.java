package dev.matriarch.config.source;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SecretsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "host all all all ldap ldapbindpasswd=XX ldapport=1",
        "ldap ldapbindpasswd=\"XX XX\"",
        "ldap \"ldapbindpasswd=XX XX\"",
        "radius radiussecrets=\"\"\"XX XX\"\",\"\"XX\"\"\"",
        "host=a password = 'XX\\' XX' port=1",
        "sslpassword=XX\\ XX",
        "password='XX XX",
        "primary_conninfo = 'host=a password=''XX XX'' port=1'",
        "AWS_SECRET_ACCESS_KEY=XX wal-g wal-push %p",
        "pgbackrest --repo1-cipher-pass XX --repo1-s3-key-secret=XX",
        "postgres://u:XX@XX/XX@h/db",
        "https://h/a?sv=1&sig=XX",
        "curl -u me:XX h",
        "curl -H 'Authorization: Bearer XX'",
        "curl -H 'X-Api-Key: XX'",
        "SSHPASS=XX sshpass -p XX scp",
        "ALTER ROLE a PASSWORD 'XX XX'",
        "{\"password\": \"XX XX\"}",
        "{\"a\": \"ldapbindpasswd=\\\"XX XX\\\"\"}"
      })
  void aSecretWithinATextIsHidden(String text) {
    var shown = Secrets.hidden(text);
    assertThat(shown).contains("(hidden)").doesNotContain("XX");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "password authentication failed for user \"a\"",
        "host secrets all all password clientcert=verify-ca",
        "with the new password: FATAL",
        "passfile=/a/pgpass sslkey=/a/b password_encryption=md5",
        "pekko://matriarch@10.0.0.1:7400/user/a@b",
        "http://db:8008/a@b",
        "POST /rotate-password failed",
        "psql --no-password db"
      })
  void otherTextStays(String text) {
    assertThat(Secrets.hidden(text)).isEqualTo(text);
  }

  @Test
  void aKeyMakesItsValueSecret() {
    var json =
        "{\"app.jwt_secret\":{\"new_value\":\"XX\"},\"password\":12,\"work_mem\":{\"new_value\":\"4MB\"}}";
    assertThat(Secrets.hiddenInJson(json, false, Object::toString))
        .contains("4MB")
        .doesNotContain("XX", "12");
    assertThat(Secrets.hiddenInJson(json, true, Object::toString)).doesNotContain("4MB");
  }
}
