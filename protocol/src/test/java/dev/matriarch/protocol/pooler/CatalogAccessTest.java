package dev.matriarch.protocol.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.Security;
import dev.matriarch.protocol.status.Ability;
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
    "1, unknown, a, false, GRANT",
    "2, catalog, a, false, GRANT",
    "2, unknown, a, false, KEEP",
    "2, function, absent, false, KEEP",
    "2, function, a, false, REVOKE",
    "2, catalog, absent, true, REVOKE"
  })
  void catalogAccessIsRevokedOnceNoPgBouncerCanNeedIt(
      int version, String query, String member, boolean hasRules, CatalogAccess expected) {
    var logins =
        Optional.of(new PoolerReport.Logins(true, query.equals("catalog")))
            .filter(_ -> !query.equals("unknown"));
    var ability =
        new Ability(
            Set.of(),
            Optional.empty(),
            true,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(version));
    var status =
        new StatusBuilder(A)
            .ability(Optional.of(ability))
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
