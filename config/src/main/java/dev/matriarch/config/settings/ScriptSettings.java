package dev.matriarch.config.settings;

import dev.matriarch.protocol.callback.Hook;
import dev.matriarch.protocol.settings.DynamicSettings;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The user's scripts, each as a program with its leading arguments.
 *
 * @param callbacks run when PostgreSQL's state or role changes
 * @param prePromote runs before a promotion; if it fails, the member gives up the leadership
 * @param beforeStop runs before a clean shutdown of PostgreSQL
 * @param postBootstrap runs once, after the cluster is bootstrapped
 * @param replicaMethods tried in this order until one succeeds; never empty
 * @param definedMethods all methods by name, including unlisted ones, which {@code standby_cluster}
 *     may use
 */
@RecordBuilder
public record ScriptSettings(
    Map<Hook, List<String>> callbacks,
    Optional<List<String>> prePromote,
    Optional<List<String>> beforeStop,
    Optional<List<String>> postBootstrap,
    List<ReplicaMethod> replicaMethods,
    Map<String, ReplicaMethod> definedMethods,
    OnEvent onEvent)
    implements ScriptSettingsBuilder.With {

  /** The section {@code events}. The dynamic configuration has no counterpart. */
  public record OnEvent(Optional<List<String>> command, Duration timeout) {
    public static final OnEvent NONE = new OnEvent(Optional.empty(), Duration.ofSeconds(30));
  }

  public static final ScriptSettings NONE =
      new ScriptSettings(
          Map.of(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of(new ReplicaMethod.Copy()),
          Map.of(),
          OnEvent.NONE);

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

  /**
   * Falls back to the scripts of the dynamic configuration where the member's file has none.
   * Callbacks fall back as a group, not one by one.
   */
  public ScriptSettings over(DynamicSettings cluster) {
    var theirs = cluster.scripts();
    var hooks = new EnumMap<Hook, List<String>>(Hook.class);
    for (var hook : Hook.values()) {
      Optional.ofNullable(theirs.get(hook.text())).ifPresent(it -> hooks.put(hook, it));
    }
    return with()
        .callbacks(callbacks.isEmpty() ? hooks : callbacks)
        .prePromote(prePromote.or(() -> Optional.ofNullable(theirs.get("pre_promote"))))
        .beforeStop(beforeStop.or(() -> Optional.ofNullable(theirs.get("before_stop"))))
        .build();
  }
}
