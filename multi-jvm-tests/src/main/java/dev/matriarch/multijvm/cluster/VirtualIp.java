package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.Target;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * Virtual IP addresses on an IPv4 {@link Network}, managed by the shipped address keeper or by
 * vip-manager. Hosts are identified by number. The programs are killed with the cluster.
 */
public final class VirtualIp {
  public static final String IPV4 = "10.77.0.150";
  public static final String IPV6 = "fd77::150";

  private static final String CLIENTS_IPV6 = "fd77::200";

  private static final String AS_IN_THE_UNIT =
      """
      chrt --rr --pid 1 $$ 2>/dev/null
      exec setpriv --reuid=nobody --regid=nogroup --clear-groups --no-new-privs \
      --inh-caps=+net_admin,+net_raw --ambient-caps=+net_admin,+net_raw "$0" "$@"
      """;

  private record Instance(int host, String address) {}

  private final Network network;
  private final Path folder;
  private final Path logs;
  private final List<String> addresses;
  private final BiFunction<Integer, String, List<String>> prepare;
  private final Map<Instance, ChildProcess> programs = new ConcurrentHashMap<>();

  /** An idle process on each host: its /proc/PID/net shows the addresses, and dies with it. */
  private final Map<Integer, ChildProcess> windows = new ConcurrentSkipListMap<>();

  private VirtualIp(
      Network network,
      Path folder,
      Path logs,
      List<String> addresses,
      BiFunction<Integer, String, List<String>> prepare) {
    this.network = network;
    this.folder = folder;
    this.logs = logs;
    this.addresses = addresses;
    this.prepare = prepare;
    addIpv6(network.clients(), CLIENTS_IPV6);
  }

  /** Sets {@code virtual_ip} and starts the keepers. Call it before the agents start. */
  public static VirtualIp byKeepers(TestCluster cluster, String... addresses) {
    var hosts = cluster.dataNodes();
    for (var node : hosts) {
      node.edit(
          "\ncluster:\n",
          "\nvirtual_ip: ['%s']\ncluster:\n".formatted(String.join("', '", addresses)));
      node.edit("0.0.0.0:5432", "'*:5432'");
      node.edit(
          "  pg_hba:\n", "  pg_hba:\n    - host all all %s/128 trust\n".formatted(CLIENTS_IPV6));
      usePipes(cluster, node);
    }
    var ip = byKeepers(cluster.network(), cluster.folder(), cluster.logs(), addresses);
    hosts.forEach(it -> ip.boot(cluster.number(it)));
    return ip;
  }

  /** From its next start on, the agent finds the keepers of its host. */
  public static void usePipes(TestCluster cluster, JvmNode node) {
    // MATRIARCH_JAVA_OPTIONS would make the agent start without the AOT cache.
    node.setEnvironment(
        "JDK_JAVA_OPTIONS",
        "-Dmatriarch.address.directory=" + pipes(cluster.folder(), cluster.number(node)));
  }

  /** Without agents; nothing runs before {@link #boot}. */
  public static VirtualIp byKeepers(Network network, Path folder, Path logs, String... addresses) {
    // The keeper's user may be unable to reach the build directory.
    var keeper = folder.resolve("address-keeper").toString();
    run("install", Distribution.HOME.resolve("libexec/address-keeper").toString(), keeper);
    return new VirtualIp(
        network,
        folder,
        logs,
        List.of(addresses),
        (host, address) -> {
          // As the shipped unit does it.
          var pipes = pipes(folder, host).toString();
          run("install", "-d", pipes);
          run(
              "sh",
              "-c",
              "rm -f \"$0\" && mkfifo -m 260 \"$0\" && chown postgres:nogroup \"$0\"",
              pipes + "/" + address);
          return List.of("sh", "-c", AS_IN_THE_UNIT, keeper, address, pipes);
        });
  }

  /**
   * {@link #IPV4} by vip-manager, which asks the REST API of its host, be it Matriarch's or
   * Patroni's. Nothing runs before {@link #boot}.
   */
  public static VirtualIp byVipManager(Network network, Path folder, Path logs, Duration interval) {
    var script = Distribution.HOME.resolve("../../lib/vip-manager.sh").normalize();
    var program = OsProcess.require(List.of(script.toString())).lines().toList().getLast();
    return new VirtualIp(
        network,
        folder,
        logs,
        List.of(IPV4),
        (host, address) ->
            List.of(
                program,
                "--ip=" + address,
                "--netmask=24",
                "--interface=eth0",
                "--dcs-type=patroni",
                "--dcs-endpoints=http://" + network.place(host).rest(),
                "--trigger-key=/primary",
                "--trigger-value=200",
                "--interval=" + interval.toMillis()));
  }

  /** Starts the programs of a host: at first, and after {@link Network#renew}. */
  public void boot(int host) {
    addIpv6(network.place(host).namespace().orElseThrow(), "fd77::" + host);
    var window = launch(host, List.of("sleep", "infinity")).start(Path.of("/dev/null"));
    var pid = window.process().pid();
    Await.until(
        "a process on host " + host,
        TestCluster.TIMEOUT,
        () -> OsProcess.title(pid).startsWith("sleep"));
    Optional.ofNullable(windows.put(host, window)).ifPresent(ChildProcess::close);
    addresses.forEach(it -> start(host, it));
  }

  /** Starts the keeper or vip-manager of one address. */
  public ChildProcess start(int host, String address) {
    var log = logs.resolve("address-%d-%s.log".formatted(host, address.replace(':', '_')));
    var instance = new Instance(host, address);
    if (!programs.containsKey(instance)) {
      UncheckedFiles.delete(log);
    }
    var program = launch(host, prepare.apply(host, address)).start(log);
    programs.put(instance, program);
    return program;
  }

  /** The keeper or vip-manager that was started last. */
  public ChildProcess program(int host, String address) {
    return Objects.requireNonNull(programs.get(new Instance(host, address)));
  }

  public Path pipe(int host, String address) {
    return pipes(folder, host).resolve(address);
  }

  public List<String> addresses() {
    return addresses;
  }

  /** The living hosts that have the address. It starts no process. */
  public List<Integer> holders(String address) {
    var found = new ArrayList<>(windows.keySet());
    found.removeIf(it -> !has(it, address));
    // The address may have moved between the checks of two hosts.
    if (found.size() > 1) {
      found.removeIf(it -> !has(it, address));
    }
    return found;
  }

  /** Whether this host, and no other, has all addresses. */
  public boolean isOn(int host) {
    return addresses.stream().allMatch(it -> holders(it).equals(List.of(host)));
  }

  private boolean has(int host, String address) {
    var net =
        Path.of(
            "/proc/%d/net".formatted(Objects.requireNonNull(windows.get(host)).process().pid()));
    try {
      return address.contains(":")
          ? Files.readString(net.resolve("if_inet6"))
              .contains(HexFormat.of().formatHex(InetAddress.ofLiteral(address).getAddress()))
          : Files.readString(net.resolve("fib_trie")).contains("-- %s\n".formatted(address));
    } catch (IOException hostIsDead) {
      return false;
    }
  }

  /** The PostgreSQL behind the address, for a client on the clients' host. */
  public Target target(String address) {
    var place = new Place(address, 0, 0, network.place(1).postgresPort(), Optional.empty());
    return () -> new Target.Link(address, place.connect(Optional.of(network.clients())));
  }

  /** Looks at all hosts every 20 ms until the result is closed. */
  public Watch watch() {
    return new Watch();
  }

  /**
   * An address was first seen on these hosts.
   *
   * @param nanos by {@link System#nanoTime}
   */
  public record Change(long nanos, String address, List<Integer> hosts) {}

  /** Records where the addresses are. */
  public final class Watch implements AutoCloseable {
    private final List<Change> changes = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Map<String, List<Integer>> last = new HashMap<>();
    private final Future<?> looking =
        timer.scheduleWithFixedDelay(this::look, 0, 20, TimeUnit.MILLISECONDS);

    private Watch() {}

    private void look() {
      for (var address : addresses) {
        var hosts = holders(address);
        if (!hosts.equals(last.put(address, hosts))) {
          changes.add(new Change(System.nanoTime(), address, hosts));
        }
      }
    }

    public List<Change> changes() {
      if (looking.state() == Future.State.FAILED) {
        throw new IllegalStateException("could not watch the addresses", looking.exceptionNow());
      }
      return List.copyOf(changes);
    }

    /** The times that an address was on more than one host. */
    public List<Change> overlaps() {
      return changes().stream().filter(it -> it.hosts().size() > 1).toList();
    }

    @Override
    public void close() {
      timer.close();
    }
  }

  private Launch launch(int host, List<String> command) {
    return new Launch(command).inside(network.place(host).namespace()).asService().from(folder);
  }

  private void addIpv6(String namespace, String own) {
    if (addresses.stream().anyMatch(it -> it.contains(":"))) {
      run("ip", "-n", namespace, "address", "replace", own + "/64", "dev", "eth0", "nodad");
    }
  }

  private static Path pipes(Path folder, int host) {
    return folder.resolve("address-" + host);
  }

  private static void run(String... command) {
    OsProcess.require(List.of(command));
  }
}
