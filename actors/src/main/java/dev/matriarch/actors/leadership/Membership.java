package dev.matriarch.actors.leadership;

import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;

/** Sends messages to the actor that exchanges the members' status. */
public interface Membership {
  /** Publishes this member's status. */
  void publish(MemberStatus status);

  /** Sets how long the last status of an unreachable member is kept. */
  void forgetAfter(Duration silence);
}
