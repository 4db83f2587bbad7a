package dev.matriarch.protocol.password;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The latest rotation of each account that has had one. Members converge by merging theirs. */
public record Rotations(Map<Account, Rotation> accounts) {
  public static final Rotations NONE = new Rotations(Map.of());

  public Rotations {
    accounts = Collections.unmodifiableMap(new TreeMap<>(accounts));
  }

  @JsonCreator
  static Rotations read(
      @JsonProperty("accounts") Map<Account, Rotation> accounts,
      @JsonProperty("pgbouncer") @Nullable Rotation lookup) {
    var all = new TreeMap<>(accounts);
    Optional.ofNullable(lookup).ifPresent(it -> all.put(Account.PGBOUNCER, it));
    return new Rotations(all);
  }

  /** The released format keeps the lookup role in a field of its own. */
  @JsonValue
  Map<String, Object> written() {
    var others = new TreeMap<>(accounts);
    var fields = new TreeMap<String, Object>(Map.of("accounts", others));
    Optional.ofNullable(others.remove(Account.PGBOUNCER))
        .ifPresent(it -> fields.put("pgbouncer", it));
    return fields;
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
    other.accounts.forEach((account, it) -> all.merge(account, it, Rotation::merge));
    return new Rotations(all);
  }
}
