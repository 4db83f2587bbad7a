package dev.matriarch.actors;

import dev.matriarch.protocol.election.WarmUp;
import dev.matriarch.protocol.election.state.ElectionMessage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/** Plays an election in memory, with the messages as they are on the wire; see {@link WarmUp}. */
final class ElectionWarmUp {
  private ElectionWarmUp() {}

  /** Returns at once. */
  static void begin(ActorSystem<?> system) {
    var serialization = SerializationExtension.get(system.classicSystem());
    var log = system.log();
    var _ =
        Thread.ofPlatform()
            .daemon()
            .name("matriarch-rehearsal")
            .start(() -> {
              try {
                var _ = WarmUp.play(message -> sent(serialization, message));
              } catch (RuntimeException e) {
                log.warn(
                    "could not warm up the election code; the first election will be slower", e);
              }
            });
  }

  private static ElectionMessage sent(Serialization serialization, ElectionMessage message) {
    var wire = new Election.Deliver(message);
    return serialization
        .deserialize(serialization.serialize(wire).get(), Election.Deliver.class)
        .get()
        .message();
  }
}
