package dev.matriarch.actors.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PatroniSlotsTest {
  private static final Lsn RESTART = new Lsn(5);
  private static final Lsn CONFIRMED = new Lsn(9);

  @Test
  void aPermanentLogicalSlotIsPublishedAtItsConfirmedPosition() {
    var config =
        Map.<String, Object>of(
            "postgresql",
            Map.of("parameters", Map.of("wal_level", "logical")),
            "slots",
            Map.of("cdc", Map.of("database", "shop", "plugin", "pgoutput")));
    var existing =
        List.of(
            ReplicationSlot.physical("b", Optional.of(RESTART)), logical("cdc"), logical("other"));
    assertThat(
            PatroniSlots.positions(existing, DynamicSettingsReader.read(config).settings().slots()))
        .isEqualTo(Map.of("b", RESTART, "cdc", CONFIRMED));
  }

  @Test
  void aDroppedSlotIsNoLongerRetained() {
    var status = new StatusKey(CONFIRMED, Map.of("b", RESTART), Set.of("b", "dropped"));
    assertThat(status.withoutDroppedSlots().retained()).containsExactly("b");
  }

  private static ReplicationSlot logical(String name) {
    var decoding =
        new ReplicationSlot.Decoding(
            "shop", "pgoutput", false, false, Optional.of(CONFIRMED), Optional.empty());
    return new ReplicationSlot(
        name,
        false,
        false,
        Optional.of(RESTART),
        false,
        Optional.empty(),
        true,
        Optional.empty(),
        false,
        Optional.of(decoding));
  }
}
