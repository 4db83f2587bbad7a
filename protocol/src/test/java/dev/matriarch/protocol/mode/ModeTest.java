package dev.matriarch.protocol.mode;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ModeTest {
  private static final Map<String, Object> PLAIN = Map.of("ttl", 5);

  /** Nothing is left to do, etcd has to be repaired, or the text is Patroni's. */
  private static final String WITHOUT_A_COMMAND =
      "(not|already) paused$|elect their leader$|quorum of etcd|paused state$";

  @ParameterizedTest
  @CsvSource({
    "     ,    ,          , RUNNING",
    "false, a  , confirmed, HANDED_BACK",
    "     , a  , confirmed, HANDED_BACK",
    "     ,    , confirmed, RUNNING",
    "     , a  , begun    , RUNNING",
    "Yes  ,    ,          , PAUSED",
    "true ,    , confirmed, PAUSED",
    "true , ' ', begun    , PAUSED",
    "on   , a  ,          , STOPPED",
    "1    , a  , maybe    , STOPPED",
    "true , a  , begun    , HANDING_BACK",
    "true , a  , confirmed, HANDED_BACK"
  })
  void aKeyCountsOnlyWithThoseBeforeIt(String pause, String leader, String handBack, Mode mode) {
    var config = new HashMap<String, Object>();
    config.put("pause", pause);
    config.put("stopped_leader", leader);
    config.put("hand_back", handBack);

    assertThat(Mode.of(config)).isEqualTo(mode);
    assertThat(Mode.of(Mode.withPause(config, true))).isEqualTo(mode.orPaused(true));
    assertThat(Mode.withPause(config, false)).isEmpty();
  }

  @Test
  void aLeaderWhoseNameIsANumberIsStillHandedBack() {
    var config = Map.of("pause", 1, "stopped_leader", 1, "hand_back", "begun");
    assertThat(Mode.of(config)).isEqualTo(Mode.HANDING_BACK);
    assertThat(Mode.lastLeader(config)).contains("1");
  }

  @ParameterizedTest
  @EnumSource
  void aModeIsReadAsItWasStored(Mode mode) {
    var stored = mode.storedIn(Mode.HANDED_BACK.storedIn(PLAIN, "b"), "a");
    assertThat(Mode.of(stored)).isEqualTo(mode);
    assertThat(Mode.lastLeader(stored).filter("a"::equals).isPresent()).isEqualTo(mode.isStopped());
    assertThat(Mode.resumed(stored)).isEqualTo(PLAIN);
  }

  @Test
  void aLeftoverDoesNotTurnAStopIntoAHandBack() {
    var current = Map.<String, Object>of("pause", true, "hand_back", "confirmed");
    var wanted = new HashMap<>(current);
    wanted.put("stopped_leader", "a");
    assertThat(Mode.of(Mode.toStore(current, wanted))).isEqualTo(Mode.STOPPED);
  }

  @Test
  void aHandBackIsNeverStoredWithoutThePause() {
    var wanted = Map.<String, Object>of("stopped_leader", "a", "hand_back", "confirmed");
    assertThat(Mode.toStore(PLAIN, wanted)).isEmpty();
  }

  /** The manual's rows and columns are in the order of the constants. */
  @ParameterizedTest
  @EnumSource
  void aCellIsRefusedWithTheWayOutUnlessTheManualAllowsIt(Request request) throws IOException {
    var rows =
        Files.readAllLines(Path.of("../docs/operation/restarts.md")).stream()
            .dropWhile(it -> !it.startsWith("| command | running |"))
            .skip(2)
            .takeWhile(it -> it.startsWith("|"))
            .map(it -> Stream.of(it.split("\\|", -1)).skip(2).map(String::strip).toList())
            .toList();
    assertThat(rows).hasSameSizeAs(Request.values());
    var row = rows.get(List.of(Request.values()).indexOf(request));

    for (var backend : Backend.values()) {
      var names = List.of("both", backend == Backend.ETCD ? "etcd" : "built-in");
      var hasBackend = names.contains(row.get(Mode.values().length));
      for (var mode : Mode.values()) {
        var isAllowed = hasBackend && row.get(List.of(Mode.values()).indexOf(mode)).equals("yes");
        var refusal = request.refusal(mode, backend);
        assertThat(refusal.isEmpty()).as("%s with %s", mode, backend).isEqualTo(isAllowed);
        refusal.ifPresent(it -> assertThat(it).containsPattern("`matriarch |" + WITHOUT_A_COMMAND));
      }
    }
  }
}
