package dev.matriarch.app.cli.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HbaUpdateTest {
  @Test
  void theLinesOfAMemberWhoseNameHasChangedItsAddressAreFound() {
    var repointed = HbaUpdate.of(lines(1, 2, 3), hosts(1, 2), Optional.of(hosts(9)), hosts(9));
    var deleted = HbaUpdate.of(lines(1, 2, 3), hosts(1, 2), Optional.of(hosts()), hosts());

    assertThat(repointed.after()).isEqualTo(lines(1, 2, 9));
    assertThat(deleted.after()).isEqualTo(lines(1, 2));
    assertThat(announced(deleted)).contains("- host postgres rewinder 10.0.0.3/32");
  }

  @Test
  void hostsThatMayBeOfAStandbyClusterKeepTheirLinesAndAreNamed() {
    var known = HbaUpdate.of(lines(1, 2, 3, 7), hosts(1, 2), Optional.of(hosts(3)), hosts());
    var unknown = HbaUpdate.of(lines(1, 2, 3, 7), hosts(1, 2), Optional.of(hosts()), hosts());
    var added = HbaUpdate.of(lines(1, 2, 7), hosts(1, 2), Optional.empty(), hosts(3));

    assertThat(known.after()).isEqualTo(lines(1, 2, 7));
    assertThat(announced(known)).contains("of a member for 10.0.0.7,");
    assertThat(unknown.after()).isEqualTo(unknown.before());
    assertThat(announced(unknown)).contains("of a member for 10.0.0.3, 10.0.0.7,");
    assertThat(added.after()).containsExactlyInAnyOrderElementsOf(lines(1, 2, 3, 7));
  }

  @Test
  void aRepeatedRemovalTakesOnlyTheLinesThatTheMemberHasLeft() {
    var ofWitness =
        Stream.concat(lines(1, 2).stream(), Stream.of("host app app 10.0.0.3/32 md5")).toList();

    assertThat(HbaUpdate.afterRemoval(lines(1, 2, 3, 7), hosts(1, 2), hosts(3)).after())
        .isEqualTo(lines(1, 2, 7));
    assertThat(HbaUpdate.afterRemoval(lines(1, 2, 7), hosts(1, 2), hosts(3)).after())
        .isEqualTo(lines(1, 2, 7));
    assertThat(HbaUpdate.afterRemoval(ofWitness, hosts(1, 2), hosts(3)).after())
        .isEqualTo(ofWitness);
  }

  @Test
  void aMemberThatANetworkAdmitsIsNotTakenForAnotherHost() {
    var lines =
        Stream.concat(
                lines(1, 2, 7).stream(),
                lines(0).stream().map(it -> it.replace("10.0.0.0/32", "all")))
            .toList();

    assertThat(HbaUpdate.of(lines, hosts(1, 2), Optional.of(hosts(3)), hosts()).after())
        .isEqualTo(lines);
  }

  @Test
  void aNewHostIsNeverAdmittedWithoutAPasswordOrCertificate() {
    var lines =
        List.of(
            "host all postgres 10.0.0.1/32 trust",
            "host all jobs 10.0.0.1/32 ident",
            "hostssl all app 10.0.0.1/32 trust clientcert=verify-full");

    for (var update :
        List.of(
            HbaUpdate.of(lines, hosts(1), Optional.empty(), hosts(2)),
            HbaUpdate.of(lines, hosts(), Optional.of(hosts(1)), hosts(2)))) {
      assertThat(update.after())
          .filteredOn(it -> it.contains("10.0.0.2"))
          .containsExactly("hostssl all app 10.0.0.2/32 trust clientcert=verify-full");
      assertThat(announced(update))
          .containsSubsequence("not added", "postgres 10.0.0.2/32 trust", "10.0.0.2/32 ident");
    }
  }

  private static String announced(HbaUpdate update) {
    var text = new StringWriter();
    update.announce(new PrintWriter(text));
    return text.toString();
  }

  private static List<String> lines(Integer... numbers) {
    return Stream.of("host replication,postgres replicator ", "host postgres rewinder ")
        .flatMap(it -> hosts(numbers).stream().map(host -> it + host + " scram-sha-256"))
        .toList();
  }

  private static List<String> hosts(Integer... numbers) {
    return Stream.of(numbers).map(it -> "10.0.0." + it + "/32").toList();
  }
}
