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
import java.util.List;
import java.util.SortedMap;

/** The client authentication rules of one member as the primary, to which PgBouncer leads. */
public record EffectiveHba(AgentSettings settings, DynamicSettings dynamic) {
  private record PoolerInputs(
      String text,
      List<Subnet> interfaces,
      List<String> barred,
      SortedMap<String, String> targets) {}

  // The agent asks each second, and there may be thousands of lines.
  private static final LastResult<List<String>, Boolean> IS_VALID =
      new LastResult<>(it -> HbaCheck.bySyntax(it).isEmpty());
  private static final LastResult<PoolerInputs, PoolerHba> FOR_POOLER =
      new LastResult<>(it -> PoolerHba.of(it.text(), it.interfaces(), it.barred(), it.targets()));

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
            || !IS_VALID.of(List.copyOf(configured))
            || new RejectedHba(place).reason(configured).isPresent()
        ? new String(RootAccess.read(place.file(ConfLocation.HBA)), UTF_8)
        : String.join("\n", configured);
  }

  public PoolerHba forPgBouncer() throws IOException {
    return FOR_POOLER.of(
        new PoolerInputs(
            text(),
            Subnet.ofThisHost(),
            settings.postgresql().orElseThrow().clusterRoles(),
            RoutingKeys.targets(EffectiveRouting.of(settings, dynamic).pgBouncer().databases())));
  }
}
