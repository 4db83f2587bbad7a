package dev.matriarch.protocol.password;

import java.util.List;
import java.util.Optional;

/**
 * An operator's request to rotate passwords.
 *
 * @param accounts empty for all that have a password
 * @param password empty to generate one for each account
 */
public record RotationRequest(List<Account> accounts, Optional<String> password) {
  /** Why it is invalid. Outside ASCII, drivers differ in how they normalize a password. */
  public Optional<String> problem() {
    if (password.isPresent() && accounts.size() != 1) {
      return Optional.of("a password of your own can be set for only one account at a time");
    }
    return password
        .filter(it -> it.isBlank() || !it.matches("[ -~]{1,256}"))
        .map(_ -> "the password must be one line of 1 to 256 printable ASCII characters");
  }

  @Override
  public String toString() {
    return "RotationRequest" + accounts;
  }
}
