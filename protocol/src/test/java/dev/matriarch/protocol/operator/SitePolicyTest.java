package dev.matriarch.protocol.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.StatusBuilder;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SitePolicyTest {
  @ParameterizedTest
  @CsvSource({"4.1.5, , true", "5.0.0, , false", "0.6.0, 5, true", "0.6.0, 6, false"})
  void olderLeadersIgnoreTheSite(String version, @Nullable Integer keys, boolean ignores) {
    var ability =
        Optional.ofNullable(keys)
            .map(it ->
                new Ability(
                    Set.of(),
                    Optional.empty(),
                    true,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.of(it)));
    var leader =
        StatusBuilder.standby(new NodeId("a"), 0).ability(ability).build().withVersion(version);

    assertThat(SitePolicy.ignoresRequestedSite(leader)).isEqualTo(ignores);
  }
}
