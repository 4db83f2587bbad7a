package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemberHbaTest {
  private static final List<String> LINES =
      List.of(
          "local all all peer",
          "host all all 127.0.0.1/32 trust",
          "host all all 10.0.0.1/32 md5",
          "host  all all 10.0.0.2 255.255.255.255 md5 # by hand",
          "host \"my db\", other jobs 10.0.0.3/32 trust",
          "host all intruder 10.0.0.3/32 reject",
          "host all all 10.0.0.3/32 md5",
          "host all all 10.0.0.30/32 md5",
          "host shop app 10.0.0.3/24 md5",
          "host all all all reject");

  @Test
  void aNewMemberGetsOnlyTheLinesThatMostMembersHave() {
    var added = MemberHba.follow(LINES, hosts(1, 2, 3), hosts(1, 2, 3, 4));

    assertThat(added).hasSize(LINES.size() + 1).containsSubsequence(LINES);
    assertThat(added.get(7)).isEqualTo("host all all 10.0.0.4/32 md5");
    assertThat(MemberHba.follow(added, hosts(1, 2, 3), hosts(1, 2, 3, 4))).isEqualTo(added);
    assertThat(MemberHba.follow(added, hosts(1, 2, 3, 4), hosts(1, 2, 3))).isEqualTo(LINES);
  }

  @Test
  void aReplacementTakesTheLinesOfItsPredecessorInTheirPlacesButNotItsRejection() {
    assertThat(MemberHba.follow(LINES, hosts(1, 2, 3), hosts(1, 2, 9)))
        .containsExactly(
            LINES.get(0),
            LINES.get(1),
            LINES.get(2),
            LINES.get(3),
            "host \"my db\",other jobs 10.0.0.9/32 trust",
            LINES.get(5),
            "host all all 10.0.0.9/32 md5",
            LINES.get(7),
            LINES.get(8),
            LINES.get(9));
  }

  @Test
  void aReplacementAlsoGetsTheLinesThatItsPredecessorLacked() {
    assertThat(MemberHba.follow(LINES, hosts(1, 2, 5), hosts(1, 2, 9)))
        .containsSequence(LINES.get(3), "host all all 10.0.0.9/32 md5");
  }

  @Test
  void aRemovalAdmitsNoClientThatWasRejected() {
    assertThat(MemberHba.follow(LINES, hosts(1, 2, 3), hosts(1, 2)))
        .filteredOn(it -> it.contains("10.0.0.3/32"))
        .containsExactly("host all intruder 10.0.0.3/32 reject");
  }

  @Test
  void anIpv6AddressIsFoundInAnySpellingAndItsNetworkIsNot() {
    var lines = List.of("host all all fd00:0::1/128 md5", "host all all fd00::1/32 md5");

    assertThat(
            MemberHba.follow(lines, MemberHba.addresses("fd00::1"), MemberHba.addresses("fd00::2")))
        .containsExactly("host all all fd00::2/128 md5", lines.getLast());
    assertThat(MemberHba.addresses("::1")).isEmpty();
  }

  private static List<String> hosts(Integer... numbers) {
    return Stream.of(numbers).flatMap(it -> MemberHba.addresses("10.0.0." + it).stream()).toList();
  }
}
