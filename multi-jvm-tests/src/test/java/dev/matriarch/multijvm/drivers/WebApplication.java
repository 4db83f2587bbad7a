package dev.matriarch.multijvm.drivers;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A real application with a database of its own on the default route, and a user who creates items
 * through its API. It listens on the loopback address of the clients' host.
 */
final class WebApplication implements AutoCloseable {
  private static final String USER = "alice";
  private static final String USER_PASSWORD = "looking-glass";

  /**
   * A list of items, to which a POST adds one.
   *
   * @param field has an item's name
   */
  private record Api(String url, String field) {}

  private final TestCluster hosts;
  private final ChildProcess process;
  private final Api api;
  private final List<String> created = new ArrayList<>();
  private int attempts;

  private WebApplication(TestCluster hosts, String name, Launch server, Api api) {
    this.hosts = hosts;
    this.api = api;
    process = server.asService().start(hosts.logs().resolve(name + ".log"));
    awaitSuccess();
  }

  /** Gitea takes no connection string, so its file has the parts of the printed URL. */
  static WebApplication gitea(RoutedCluster cluster) {
    var hosts = cluster.hosts();
    var url = URI.create(createDatabase(cluster, "gitea", "url"));
    var home = hosts.directory("gitea");
    var file = home.resolve("app.ini");
    UncheckedFiles.write(
        file,
        """
        [database]
        DB_TYPE = postgres
        HOST = %s:%d
        NAME = %s?%s
        USER = %s
        PASSWD = %s
        SSL_MODE = verify-full
        [server]
        HTTP_ADDR = 127.0.0.1
        DISABLE_SSH = true
        OFFLINE_MODE = true
        [api]
        MAX_RESPONSE_ITEMS = 10000
        [security]
        INSTALL_LOCK = true
        [cron.update_checker]
        ENABLED = false
        """
            .formatted(
                url.getHost(),
                url.getPort(),
                url.getPath().substring(1),
                url.getRawQuery(),
                url.getUserInfo(),
                RoutedCluster.PASSWORD));
    // It adds its secrets to the file, and refuses to run as root.
    new Launch(List.of("chown", "postgres", "" + file)).require();
    var settings = Map.of("HOME", "" + home, "USER", "postgres", "GITEA_WORK_DIR", "" + home);
    var gitea = commands(hosts, "gitea", settings).compose((String it) -> it + " --config " + file);
    gitea.apply("migrate").require();
    gitea
        .apply(
            "admin user create --admin --username %s --password %s --email %1$s@example.org"
                .formatted(USER, USER_PASSWORD))
        .require();
    var api = new Api("http://127.0.0.1:3000/api/v1/orgs", "username");
    return new WebApplication(hosts, "gitea", gitea.apply("web"), api);
  }

  static WebApplication miniflux(RoutedCluster cluster) {
    var settings =
        Map.of(
            "DATABASE_URL",
            createDatabase(cluster, "miniflux", "libpq"),
            "PGPASSWORD",
            RoutedCluster.PASSWORD,
            "LISTEN_ADDR",
            "127.0.0.1:8080",
            "CREATE_ADMIN",
            "1",
            "ADMIN_USERNAME",
            USER,
            "ADMIN_PASSWORD",
            USER_PASSWORD);
    var miniflux = commands(cluster.hosts(), "miniflux", settings);
    miniflux.apply("-migrate").require();
    var api = new Api("http://127.0.0.1:8080/v1/categories", "title");
    return new WebApplication(cluster.hosts(), "miniflux", miniflux.apply("-debug"), api);
  }

  /** Returns the string that {@code dsn} prints for it. */
  private static String createDatabase(RoutedCluster cluster, String name, String form) {
    var sql = "CREATE DATABASE %s OWNER %s".formatted(name, RoutedCluster.ROLE);
    cluster.hosts().leader().executeSlow(sql);
    return cluster.dsnOf(name, form, "--route=direct");
  }

  /** Makes a launch of the program from its arguments, which spaces separate. */
  private static Function<String, Launch> commands(
      TestCluster hosts, String name, Map<String, String> environment) {
    var program = Unpacked.path("drivers", name).toString();
    return arguments ->
        hosts
            .asPostgres(
                Stream.concat(Stream.of(program), Stream.of(arguments.split(" ", -1)))
                    .toArray(String[]::new))
            .with(environment)
            .inside(Optional.of(hosts.network().clients()));
  }

  /** The users keep working during the event, and until a request after it has succeeded. */
  static void useDuring(List<WebApplication> applications, Runnable event) {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var happened = CompletableFuture.runAsync(event, threads);
      applications.stream()
          .map(it -> CompletableFuture.runAsync(() -> it.useUntil(happened), threads))
          .toList()
          .forEach(CompletableFuture::join);
      happened.join();
    }
  }

  private void useUntil(CompletableFuture<?> happened) {
    while (!happened.isDone()) {
      awaitSuccess();
    }
    awaitSuccess();
  }

  private void awaitSuccess() {
    Await.until(
        "a successful request to " + api.url(),
        TestCluster.TIMEOUT,
        this::create,
        () -> process.log().tail(30));
  }

  private boolean create() {
    var name = "item" + ++attempts;
    var status =
        curl(
                api.url(),
                "--header",
                "Content-Type: application/json",
                "--data",
                "{\"%s\": \"%s\"}".formatted(api.field(), name),
                "--output",
                "/dev/null",
                "--write-out",
                "%{http_code}")
            .run();
    return status.equals("201") && created.add(name);
  }

  /** The items whose creation the application has confirmed. */
  List<String> created() {
    return List.copyOf(created);
  }

  /** The items that the application shows now. */
  List<String> listed() {
    try {
      var answer = curl(api.url() + "?limit=10000", "--fail").require();
      return new ObjectMapper().readTree(answer).findValuesAsText(api.field());
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  private Launch curl(String url, String... options) {
    var words = new ArrayList<>(List.of("curl", "--silent", "--noproxy", "*", url));
    words.addAll(List.of("--user", USER + ":" + USER_PASSWORD));
    words.addAll(List.of("--max-time", "" + TestCluster.TIMEOUT.toSeconds()));
    words.addAll(List.of(options));
    return new Launch(words).inside(Optional.of(hosts.network().clients()));
  }

  @Override
  public void close() {
    process.close();
  }
}
