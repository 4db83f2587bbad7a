package dev.matriarch.actors.password;

import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.Rotations;
import java.util.Map;
import java.util.Optional;

/**
 * A member's answer to the rotations that it was sent.
 *
 * @param rotations what it has stored now
 * @param logins a fingerprint of each name and password in effect
 * @param obstacle why a rotation must not continue
 * @param lookupObstacle why that of the lookup role must not
 */
public record Receipt(
    Rotations rotations,
    Map<Account, Long> logins,
    Optional<String> obstacle,
    Optional<String> lookupObstacle) {
  @Override
  public String toString() {
    return "Receipt[%s]".formatted(rotations);
  }
}
