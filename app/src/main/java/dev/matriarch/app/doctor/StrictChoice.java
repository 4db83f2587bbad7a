package dev.matriarch.app.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Optional;

/**
 * Checks that {@code synchronous_mode_strict} was chosen, and that its default fits the members.
 */
final class StrictChoice {
  private StrictChoice() {}

  static Optional<Finding> finding(JsonNode config, ClusterReport cluster) {
    var policy = SynchronousKeys.policy(PlainJson.toMap(config));
    if (policy.mode() == SyncMode.OFF) {
      return Optional.empty();
    }
    if (!config.hasNonNull(SynchronousKeys.STRICT)) {
      return Optional.of(
          Check.CONFIGURATION.error(
              "synchronous_mode_strict is not set, so without a standby commits are acknowledged on"
                  + " one host",
              "Run `matriarch edit-config -s synchronous_mode_strict=after_first_standby`, or"
                  + " accept that with synchronous_mode_strict=false."));
    }
    var standbys =
        cluster.members().stream()
            .filter(it -> !it.leads() && !it.isWitness())
            .filter(it -> new Tags(it.tags()).syncPriority() > 0)
            .count();
    return policy.strictness() == Strictness.AFTER_FIRST_STANDBY && standbys == 1
        ? Optional.of(
            Check.CONFIGURATION.warning(
                "only one standby may be synchronous, so in strict mode its failure or a failover"
                    + " blocks writes",
                "Add a standby, or set synchronous_mode_strict to false to commit alone, or to true"
                    + " to accept that."))
        : Optional.empty();
  }
}
