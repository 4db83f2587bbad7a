package dev.matriarch.protocol.lifecycle.standby;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.InstanceStatus;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UpstreamRulesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          host=a application_name=c     | a:5432 | c   |
          host=a application_name=c     | b:5432 | c   | is still connected to b:5432
          host=a service=matriarch:c_1f | a:5432 | c   | still has the name c
          host=a,b port=1,2             | b:2    | any |
          host=a,b port=1               | b:2    | any | is still connected to b:2
          postgresql://a/               | b:5432 | c   |
          """)
  void aReceiverIsEndedOnlyIfItContradictsTheSetting(
      String setting, String sender, String name, @Nullable String why) {
    var receiver =
        new InstanceStatus.WalReceiver(
            2,
            "waiting",
            1,
            Optional.empty(),
            Optional.empty(),
            Optional.of(Endpoint.parse(sender)),
            Optional.of(name),
            Optional.empty(),
            Optional.empty());
    assertThat(UpstreamRules.next(InstanceStatus.UpstreamSetting.of(setting), receiver))
        .isEqualTo(Optional.ofNullable(why));
  }
}
