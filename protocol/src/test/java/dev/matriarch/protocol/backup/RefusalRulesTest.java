package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.backup.RefusalRules.Action;
import dev.matriarch.protocol.backup.RefusalRules.Command;
import dev.matriarch.protocol.backup.RefusalRules.Copy;
import dev.matriarch.protocol.backup.RefusalRules.Past;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The primary is on timeline 2. */
class RefusalRulesTest {
  private static final String INHERITED = "000000010000000000000007";

  @ParameterizedTest
  @CsvSource({
    "000000010000000000000007.partial, UNKNOWN, ORDINARY, false, SKIP",
    "000000010000000000000007, IDENTICAL, ORDINARY, false, SKIP",
    "000000010000000000000007, ABSENT, OVERTAKEN, true, WAIT",
    "000000010000000000000007, UNKNOWN, ORDINARY, false, WAIT",
    "000000010000000000000007, UNKNOWN, ORDINARY, true, DEFER",
    "000000010000000000000007, UNKNOWN, OVERTAKEN, false, SET_ASIDE",
    "000000010000000000000007, DIFFERENT, ORDINARY, true, DEFER",
    "000000020000000000000008, UNKNOWN, ORDINARY, true, WAIT",
    "000000020000000000000008, UNKNOWN, RESTARTED, true, DEFER",
    // The command may copy to a second place, and be failing there.
    "000000020000000000000008, IDENTICAL, ORDINARY, true, DEFER",
    "000000020000000000000008, IDENTICAL, OVERTAKEN, true, SKIP",
    "000000020000000000000008, DIFFERENT, OVERTAKEN, true, SET_ASIDE",
    "00000002.history, UNKNOWN, ORDINARY, true, DEFER",
    "00000002.history, UNKNOWN, OVERTAKEN, true, SET_ASIDE",
    "000000020000000000000008.00000028.backup, UNKNOWN, ORDINARY, true, DEFER",
    "000000020000000000000008.00000028.backup, UNKNOWN, OVERTAKEN, true, SKIP"
  })
  void anotherCommandMayRefuseADuplicate(
      String file, Copy copy, Past past, boolean blocksSegment, Action expected) {
    var refusal = new RefusalRules.Refusal(file, 2, Command.OTHER, copy, past, blocksSegment);

    assertThat(RefusalRules.decide(refusal).action()).isEqualTo(expected);
  }

  /** An identical copy may be in only one of its repositories. */
  @ParameterizedTest
  @EnumSource
  void pgBackRestIsGivenUpOnOnlyForASegmentThatDiffersFromItsCopy(Copy copy) {
    for (var past : Past.values()) {
      var refusal = new RefusalRules.Refusal(INHERITED, 2, Command.PGBACKREST, copy, past, true);

      assertThat(RefusalRules.decide(refusal).action())
          .isEqualTo(copy == Copy.DIFFERENT ? Action.SET_ASIDE : Action.WAIT);
    }
  }

  /** The first refusal may come from a second archive that is down. */
  @ParameterizedTest
  @CsvSource({
    "IDENTICAL, ORDINARY, DEFER",
    "IDENTICAL, OVERTAKEN, SKIP",
    "UNKNOWN, ORDINARY, DEFER",
    "UNKNOWN, OVERTAKEN, SET_ASIDE"
  })
  void theRestOfACommandWithPgBackRestMayRefuseADuplicate(Copy copy, Past past, Action expected) {
    var refusal = new RefusalRules.Refusal(INHERITED, 2, Command.WITH_PGBACKREST, copy, past, true);

    assertThat(RefusalRules.decide(refusal).action()).isEqualTo(expected);
  }
}
