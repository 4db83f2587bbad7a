package dev.matriarch.protocol.password;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How PgBouncer logs in to look passwords up. A role has one password, and PgBouncer tries only
 * one, so it uses a spare role while the password of the lookup role changes.
 *
 * @param password the lookup role's, as it is in effect
 * @param rotation the one that has set it, or is replacing it
 */
public record LookupLogins(String role, String password, Optional<Rotation> rotation) {
  public static LookupLogins of(String role, String configured, Rotations rotations) {
    var rotation = rotations.replacing(Account.PGBOUNCER, configured);
    return new LookupLogins(role, rotation.map(Rotation::inEffect).orElse(configured), rotation);
  }

  public static String spareOf(String role) {
    return role + "_spare";
  }

  public String spare() {
    return spareOf(role);
  }

  public String sparePassword() {
    return rotation.map(Rotation::password).orElse(password);
  }

  public boolean usesSpare() {
    return rotation.filter(it -> it.phase() == Rotation.Phase.ACTIVE).isPresent();
  }

  /** PgBouncer's {@code auth_user}. */
  public String user() {
    return usesSpare() ? spare() : role;
  }

  public String unused() {
    return usesSpare() ? role : spare();
  }

  /**
   * The passwords for PgBouncer by role. Lookups that began as the other role must still finish.
   */
  public SortedMap<String, String> passwords() {
    var all = new TreeMap<String, String>();
    all.put(role, usesSpare() ? rotation.orElseThrow().former().getFirst() : password);
    rotation.ifPresent(it -> all.put(spare(), it.password()));
    return all;
  }

  @Override
  public String toString() {
    return "LookupLogins[%s]".formatted(user());
  }
}
