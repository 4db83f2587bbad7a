package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.Subnet;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.SettingsRole;
import java.io.IOException;
import java.nio.file.NoSuchFileException;

/** The client authentication rules of one member as the primary, to which PgBouncer leads. */
public record EffectiveHba(AgentSettings settings, DynamicSettings dynamic) {
  /**
   * The configured lines, unless there are none or the server has rejected them; otherwise the
   * file.
   *
   * @throws NoSuchFileException if that is missing, as during a clone
   */
  public String text() throws IOException {
    var postgres = settings.postgresql().orElseThrow();
    var place = ConfLocation.of(postgres);
    var configured = RoleSettings.of(SettingsRole.PRIMARY, dynamic, postgres).hba();
    return configured.isEmpty()
            || !HbaCheck.bySyntax(configured).isEmpty()
            || new RejectedHba(place).reason(configured).isPresent()
        ? new String(RootAccess.read(place.file(ConfLocation.HBA)), UTF_8)
        : String.join("\n", configured);
  }

  public PoolerHba forPgBouncer() throws IOException {
    return PoolerHba.of(
        text(),
        Subnet.ofThisHost(),
        settings.postgresql().orElseThrow().clusterRoles(),
        RoutingKeys.targets(EffectiveRouting.of(settings, dynamic).pgBouncer().databases()));
  }
}
