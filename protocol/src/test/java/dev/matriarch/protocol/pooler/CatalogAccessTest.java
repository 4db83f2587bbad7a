package dev.matriarch.protocol.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.Security;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CatalogAccessTest {
  private static final NodeId A = new NodeId("a");

  @ParameterizedTest
  @CsvSource({
    "catalog, a, false, GRANT",
    "unknown, a, false, KEEP",
    "function, absent, false, KEEP",
    "function, a, false, REVOKE",
    "catalog, absent, true, REVOKE"
  })
  void catalogAccessIsRevokedOnceNoPgBouncerCanNeedIt(
      String query, String member, boolean hasRules, CatalogAccess expected) {
    var logins =
        Optional.of(new PoolerReport.Logins(true, query.equals("catalog")))
            .filter(_ -> !query.equals("unknown"));
    var status =
        new StatusBuilder(A)
            .pooler(new PoolerReport(PoolerReport.State.OPEN, 0).with(logins))
            .build();
    assertThat(
            CatalogAccess.of(
                new Security(false, false, hasRules),
                Set.of(new NodeId(member)),
                Map.of(A, status)))
        .isEqualTo(expected);
  }
}
