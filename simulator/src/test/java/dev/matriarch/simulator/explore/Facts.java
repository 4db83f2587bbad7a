package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterState;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The results of a step that the invariants depend on.
 *
 * @param won a ballot that was won, and the newest record among its promises
 * @param stored a record that this voter has just saved
 * @param led the ballot of a leadership that has begun
 */
record Facts(Optional<Won> won, Optional<VersionedRecord> stored, Optional<Ballot> led) {
  static final Facts NONE = new Facts(Optional.empty(), Optional.empty(), Optional.empty());

  record Won(Ballot ballot, Version adopted) {}

  static Facts of(
      ElectionState before,
      Optional<ElectionMessage> heard,
      ElectionState after,
      VoterState diskBefore,
      VoterState disk) {
    var won =
        after.role() instanceof ElectionRole.Accepting it
                && before.role() instanceof ElectionRole.Preparing preparing
            ? Optional.of(
                new Won(
                    it.proposal().value().version().ballot(), adopted(preparing, before, heard)))
            : Optional.<Won>empty();
    var stored = disk.accepted().filter(_ -> !disk.version().equals(diskBefore.version()));
    var led =
        after.role() instanceof ElectionRole.Leading it
                && !(before.role() instanceof ElectionRole.Leading)
            ? Optional.of(it.lease().ballot())
            : Optional.<Ballot>empty();
    return new Facts(won, stored, led);
  }

  private static Version adopted(
      ElectionRole.Preparing preparing, ElectionState before, Optional<ElectionMessage> heard) {
    var told =
        Stream.concat(preparing.promises().values().stream(), heard.stream())
            .filter(ElectionMessage.Promise.class::isInstance)
            .flatMap(it -> ((ElectionMessage.Promise) it).accepted().stream())
            .map(VersionedRecord::version);
    return Stream.concat(told, Stream.of(before.voter().version()))
        .max(Version::compareTo)
        .orElseThrow();
  }
}
