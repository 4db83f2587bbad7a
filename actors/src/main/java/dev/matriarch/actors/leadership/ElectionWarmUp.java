package dev.matriarch.actors.leadership;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.election.WarmUp;
import dev.matriarch.protocol.election.state.ElectionMessage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/** Plays an election in memory, with the messages as they are on the wire; see {@link WarmUp}. */
public final class ElectionWarmUp {
  private ElectionWarmUp() {}

  /** Returns at once. {@code wrap} and {@code unwrap} convert to and from the wire message. */
  public static <W> void begin(
      ActorSystem<?> system,
      Class<W> type,
      Function<ElectionMessage, W> wrap,
      Function<W, ElectionMessage> unwrap) {
    var serialization = SerializationExtension.get(system.classicSystem());
    var log = system.log();
    BackgroundTask.start(
        "matriarch-rehearsal",
        () -> {
          try {
            var _ =
                WarmUp.run(
                    message -> unwrap.apply(roundTrip(serialization, wrap.apply(message), type)));
          } catch (RuntimeException e) {
            log.warn("could not warm up the election code; the first election will be slower", e);
          }
        });
  }

  private static <W> W roundTrip(Serialization serialization, W message, Class<W> type) {
    return serialization.deserialize(serialization.serialize(message).get(), type).get();
  }
}
