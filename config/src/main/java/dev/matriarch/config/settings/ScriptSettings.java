package dev.matriarch.config.settings;

import dev.matriarch.protocol.callback.Hook;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Programs of the operator, each with its first arguments.
 *
 * @param callbacks hear what becomes of PostgreSQL
 * @param prePromote is asked before a promotion; without its consent another member is to lead
 * @param beforeStop runs before PostgreSQL is stopped in order
 * @param postBootstrap runs once, after a new cluster has been made
 * @param replicaMethods tried in this order until one works; never empty
 * @param definedMethods by name, listed or not; {@code standby_cluster} has a list of its own
 */
public record ScriptSettings(
    Map<Hook, List<String>> callbacks,
    Optional<List<String>> prePromote,
    Optional<List<String>> beforeStop,
    Optional<List<String>> postBootstrap,
    List<ReplicaMethod> replicaMethods,
    Map<String, ReplicaMethod> definedMethods) {
  public static final ScriptSettings NONE =
      new ScriptSettings(
          Map.of(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of(new ReplicaMethod.Copy()),
          Map.of());

  public ScriptSettings {
    callbacks = Map.copyOf(callbacks);
    replicaMethods = List.copyOf(replicaMethods);
  }

  public Optional<ReplicaMethod> method(String name) {
    return name.equals("basebackup")
        ? Optional.of(new ReplicaMethod.Copy())
        : Optional.ofNullable(definedMethods.get(name));
  }

  /** The replica methods that work while the cluster has no leader. */
  public List<ReplicaMethod.Script> withoutLeader() {
    return replicaMethods.stream()
        .flatMap(it ->
            it instanceof ReplicaMethod.Script script && !script.needsLeader()
                ? Stream.of(script)
                : Stream.empty())
        .toList();
  }

  /** With the cluster's where this member's file names none; callbacks are taken together. */
  public ScriptSettings over(DynamicSettings cluster) {
    var theirs = cluster.scripts();
    var hooks = new EnumMap<Hook, List<String>>(Hook.class);
    for (var hook : Hook.values()) {
      Optional.ofNullable(theirs.get(hook.text())).ifPresent(it -> hooks.put(hook, it));
    }
    return new ScriptSettings(
        callbacks.isEmpty() ? hooks : callbacks,
        prePromote.or(() -> Optional.ofNullable(theirs.get("pre_promote"))),
        beforeStop.or(() -> Optional.ofNullable(theirs.get("before_stop"))),
        postBootstrap,
        replicaMethods,
        definedMethods);
  }
}
