package dev.matriarch.app.doctor;

import dev.matriarch.config.dynamic.SettingsRisks;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.ArrayList;
import java.util.List;

/** How the REST API and the dynamic {@code pg_hba} differ from those of {@code init --secure}. */
public final class RestApiChecks {
  private RestApiChecks() {}

  public static List<Finding> of(AgentSettings settings, DynamicSettings dynamic) {
    var security = dynamic.security();
    var rest = settings.restApi();
    var findings = new ArrayList<Finding>();
    SettingsRisks.trust("the dynamic postgresql.pg_hba", dynamic.pgHba())
        .forEach(it ->
            findings.add(
                Check.SECURITY.difference(
                    security, it, "Change that line with matriarch edit-config.")));
    if (settings.cluster().tls().isEmpty() && rest.tls().isEmpty()) {
      findings.add(
          Check.SECURITY.difference(
              security,
              "the REST API has no certificate",
              "Set cluster.tls on all members, and run matriarch apply-tls."));
    } else if (rest.authentication().isEmpty()
        && rest.tls()
            .filter(it -> it.verifyClient() != RestApiSettings.VerifyClient.NONE)
            .isEmpty()) {
      findings.add(
          Check.SECURITY.difference(
              security,
              "the REST API has no login",
              "Set restapi.authentication on all members, and run matriarch reload."));
    } else if (!security.restapiTls()) {
      findings.add(
          Check.SECURITY.difference(
              security,
              "the REST API shows the configuration without a login"
                  + (rest.tls().isEmpty() ? ", and accepts logins in clear text" : ""),
              "Give scripts that make changes or read /config https://,"
                  + " ca.crt and a login. Then run `matriarch edit-config --force -s"
                  + " security.restapi_tls=true`."));
    } else {
      findings.add(Check.SECURITY.ok("the REST API accepts logins only over TLS"));
    }
    return findings;
  }
}
