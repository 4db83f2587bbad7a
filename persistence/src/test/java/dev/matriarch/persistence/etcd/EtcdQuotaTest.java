package dev.matriarch.persistence.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.status.etcd.EtcdSpace;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An etcd with a quota of 4 MB that never compacts. */
@Tag("etcd")
class EtcdQuotaTest {
  private static final EtcdWrite LARGE =
      new EtcdWrite(
          List.of(),
          List.of(
              new EtcdChange.PutStatus(
                  new StatusKey(new Lsn(7), Map.of("s".repeat(20_000), new Lsn(7)), Set.of()))));

  private static String text(EtcdStore store) {
    return store.space().condition().map(Condition::text).orElse("");
  }

  @Test
  void theWarningComesBeforeTheFirstRefusalAndItsHintEndsIt() throws Exception {
    try (var etcd = EtcdServers.start(1, "http", List.of("--quota-backend-bytes=4194304"));
        var store = new EtcdStore(etcd.settings())) {
      EtcdServers.await("a write", () -> store.write(LARGE) instanceof EtcdWrite.Outcome.Done);
      assertThat(store.space().servers()).map(EtcdSpace.Server::quota).containsExactly(4L << 20);
      assertThat(text(store)).isEmpty();

      while (text(store).isEmpty()) {
        assertThat(store.write(LARGE)).isInstanceOf(EtcdWrite.Outcome.Done.class);
      }
      assertThat(text(store)).containsPattern("has used \\d\\d% of its quota of 4 MB");

      EtcdServers.await("a refusal", () -> store.write(LARGE) instanceof EtcdWrite.Outcome.Full);
      EtcdServers.await("the alarm", () -> text(store).contains("alarm NOSPACE"));

      etcd.post(
          0,
          "/v3/kv/compaction",
          "{\"revision\": %d, \"physical\": true}".formatted(store.read().revision()));
      etcd.post(0, "/v3/maintenance/defragment", "{}");
      assertThat(text(store)).contains("alarm NOSPACE");
      var alarm = etcd.post(0, "/v3/maintenance/alarm", "{}").path("alarms").path(0);
      etcd.post(
          0,
          "/v3/maintenance/alarm",
          alarm.toString().replaceFirst("\\{", "{\"action\": \"DEACTIVATE\", "));
      assertThat(text(store)).isEmpty();
      assertThat(store.write(LARGE)).isInstanceOf(EtcdWrite.Outcome.Done.class);

      etcd.kill(0);
      assertThat(store.space()).isEqualTo(EtcdSpace.UNKNOWN);
    }
  }
}
