package dev.matriarch.protocol.settings;

import java.util.ArrayList;
import java.util.List;

/**
 * The {@code security} section: restrictions that could break existing clients, and are therefore
 * off by default.
 *
 * @param restapiTls the REST API accepts logins and changes only over TLS
 * @param verifyServers connections to a member's PostgreSQL use {@code verify-full}
 * @param pgbouncerHba PgBouncer applies the address rules of {@code pg_hba}
 */
public record Security(boolean restapiTls, boolean verifyServers, boolean pgbouncerHba) {
  public static final Security OFF = new Security(false, false, false);

  /** The paths of the keys that are on. */
  public List<String> enabledKeys() {
    var keys = new ArrayList<String>();
    if (restapiTls) {
      keys.add("security.restapi_tls");
    }
    if (verifyServers) {
      keys.add("security.verify_servers");
    }
    if (pgbouncerHba) {
      keys.add("security.pgbouncer_hba");
    }
    return keys;
  }
}
