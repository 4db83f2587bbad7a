package dev.matriarch.config.source;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.ReloadedSettings;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.KnownMembers;
import dev.matriarch.protocol.record.MemberList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemberListFileTest {
  private static AgentSettings load(Path dir) {
    var text =
        """
        scope: main
        name: a
        restapi: {listen: '10.0.0.1:8008', connect_address: '10.0.0.1:8008'}
        cluster: {data_dir: '%s', members: {a: '10.0.0.1:7400'}}
        """
            .formatted(dir);
    return ((SettingsResult.Loaded) SettingsLoader.parse(text)).settings();
  }

  @Test
  void theSavedListOfThisClusterExtendsTheMembersWithoutARestart(@TempDir Path dir)
      throws IOException {
    var before = load(dir);
    var list =
        KnownMembers.atStart(before.name(), before.cluster().written(), MemberList.NONE)
            .change(new NodeId("b"), Optional.of(new Endpoint("10.0.0.2", 7400)), 1)
            .list();
    var file = new MemberListFile(dir, "main");
    Files.write(file.path(), file.encode(list));
    assertThat(load(dir).cluster().members()).isEqualTo(list.addresses());
    assertThat(ReloadedSettings.of(before, load(dir)).needRestart()).isEmpty();
    assertThat(new MemberListFile(dir, "other").read()).isEqualTo(MemberList.NONE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "{}", "damaged", "{\"scope\": \"main\", \"members\": {}}"})
  void aDamagedFileIsIgnored(String text, @TempDir Path dir) throws IOException {
    var file = new MemberListFile(dir, "main");
    Files.writeString(file.path(), text);
    assertThat(file.read()).isEqualTo(MemberList.NONE);
  }
}
