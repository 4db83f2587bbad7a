package dev.matriarch.protocol.password;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/** The latest rotation of each account that has had one. Members converge by merging theirs. */
public record Rotations(Map<Account, Rotation> accounts) {
  public static final Rotations NONE = new Rotations(Map.of());

  public Rotations {
    accounts = Collections.unmodifiableMap(new TreeMap<>(accounts));
  }

  public Optional<Rotation> of(Account account) {
    return Optional.ofNullable(accounts.get(account));
  }

  /** Empty if the configured password stays in effect. */
  public Optional<Rotation> replacing(Account account, String configured) {
    return of(account).filter(it -> it.replaces(configured));
  }

  public Rotations merge(Rotations other) {
    var all = new TreeMap<>(accounts);
    other.accounts.forEach(
        (account, it) -> all.merge(account, it, BinaryOperator.maxBy(Rotation.ORDER)));
    return new Rotations(all);
  }
}
