package dev.matriarch.app.setup.compose;

import dev.matriarch.app.container.ImageDefaults;
import dev.matriarch.app.setup.folder.Member;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The text of {@code compose.yaml}. */
public record ComposeFile(String scope, String image) {
  public static final String NAME = "compose.yaml";
  public static final String SCRIPTS = "initdb.d";
  public static final String HAPROXY = "haproxy";

  /** Where a container has its member's folder. */
  static final String FOLDER = "/etc/matriarch";

  private static final int REST_PORT = 8008;

  /**
   * All members and HAProxy, on a network of their own.
   *
   * @param clients the name of the {@code ClientFolder}. Its files are replaced by renaming, which
   *     a mount of the file itself would miss
   */
  public String forOneHost(List<Member> members, String clients, boolean withPgBouncer) {
    var services = new StringBuilder();
    for (var member : members) {
      services.append(serviceOnOneHost(member, REST_PORT + members.indexOf(member)));
    }
    services.append(
        """
        %s:
          image: haproxy:3.0
          restart: unless-stopped
          ports:
        %s    - "127.0.0.1:5000:5000"   # the primary
            - "127.0.0.1:5003:5003"   # the standbys, or else the primary
            - "127.0.0.1:5001:5001"   # only the standbys
          volumes:
            - ./%s:/usr/local/etc/haproxy:ro,z
        """
            .formatted(
                HAPROXY,
                withPgBouncer ? "    - \"127.0.0.1:5002:5002\"   # the members' PgBouncers\n" : "",
                clients));
    return file(services.toString(), members);
  }

  /** One member on its host's network; the file lies in the member's folder. */
  public String forHostOf(Member member) {
    return file(service(member, ".", "network_mode: host"), List.of(member));
  }

  /**
   * Adds a member to a file from {@link #forOneHost}; empty if it was edited beyond recognition.
   */
  public static Optional<String> with(String text, Member member) {
    if (serviceKey(member.name()).matcher(text).find()) {
      return Optional.of(text);
    }
    var port = REST_PORT;
    while (text.contains(port + ":" + REST_PORT)) {
      port++;
    }
    return insert(text, "services", serviceOnOneHost(member, port))
        .flatMap(it -> insert(it, "volumes", member.name() + "-data:"))
        .filter(it -> it.contains("&member"));
  }

  /**
   * Turns the file of {@code owner} from {@link #forHostOf} into another member's, with its edits.
   */
  public static String renamed(String text, String owner, Member member) {
    return serviceKey(owner)
        .matcher(text)
        .replaceAll("  \"%s\":".formatted(member.name()))
        .replace(" " + owner + "-data:", " " + member.name() + "-data:");
  }

  private static Pattern serviceKey(String name) {
    return Pattern.compile("(?m)^  ['\"]?%s['\"]?:".formatted(Pattern.quote(name)));
  }

  private static Optional<String> insert(String text, String section, String entry) {
    return Pattern.compile("(?m)^%s: *\\R(?=  \\S)".formatted(section))
        .matcher(text)
        .results()
        .findFirst()
        .map(it -> text.substring(0, it.end()) + entry.indent(2) + text.substring(it.end()));
  }

  private static String serviceOnOneHost(Member member, int port) {
    return service(member, "./" + member.name(), "ports: [\"127.0.0.1:%d:8008\"]".formatted(port));
  }

  private static String service(Member member, String folder, String network) {
    return """
    "%s":
      <<: *member
      %s
      volumes:
        - %1$s-data:%s
        - %s:%s:ro,z
        - ./%s:/docker-entrypoint-initdb.d:ro,z
    """
        .formatted(member.name(), network, ImageDefaults.VOLUME, folder, FOLDER, SCRIPTS);
  }

  private String file(String services, List<Member> members) {
    return """
    # Written by "matriarch init --compose". "docker compose down --volumes" deletes the data.
    name: "%s"

    x-member: &member
      image: "%s"
      restart: unless-stopped
      # PostgreSQL writes a checkpoint when it stops.
      stop_grace_period: 2m
      # For parallel queries.
      shm_size: 1gb
      # The agent raises its priority and locks its memory, so that load causes no failover.
      cap_add: [SYS_NICE, IPC_LOCK]
      # Members must not wait for each other's health: none is ready without a majority.
      healthcheck:
        test: [CMD, /usr/lib/matriarch/container/healthcheck, readiness]
      logging:
        driver: json-file
        options: {max-size: 32m, max-file: "4"}

    services:
    %s
    volumes:
    %s\
    """
        .formatted(
            scope.toLowerCase(Locale.ROOT),
            image,
            services.indent(2),
            members.stream()
                .map(it -> "  " + it.name() + "-data:\n")
                .collect(Collectors.joining()));
  }
}
