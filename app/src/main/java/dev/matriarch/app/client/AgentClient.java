package dev.matriarch.app.client;

import static dev.matriarch.http.exchange.Answer.REFUSAL_HEADER;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.http.client.RequestFailure;
import dev.matriarch.http.client.RestClient;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.operator.RefusalCode;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ExplainReport;
import dev.matriarch.protocol.response.SlotRow;
import dev.matriarch.replacement.ResponseJson;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;

/**
 * The REST client of the commands. It tries the agent that responded last, then the others in the
 * order in which their addresses were configured or discovered.
 */
public final class AgentClient implements AutoCloseable {
  /** The timeout after which the next agent is tried. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

  /** For a second attempt. */
  private static final Duration RETRY_TIMEOUT = RestClient.CONNECT_TIMEOUT;

  /** The timeout for a change request; longer than the timeouts between agents. */
  private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(2);

  private final HttpClients http;

  private final SequencedSet<URI> known;
  private final Access access;
  private final Supplier<List<URI>> registered;

  public AgentClient(List<URI> addresses) {
    this(addresses, new Access(Optional.empty(), Encryption.NONE, Optional.empty()));
  }

  /**
   * The credentials and the reason that are sent with requests.
   *
   * @param authorization the value of the Authorization header
   * @param reason the value of {@code --reason}, sent with every change request
   */
  public record Access(Optional<String> authorization, Encryption tls, Optional<String> reason) {}

  public AgentClient(List<URI> addresses, Access access) {
    this(addresses, access, List::of);
  }

  /**
   * With a source of further addresses.
   *
   * @param registered is asked only when no known agent answers
   */
  AgentClient(List<URI> addresses, Access access, Supplier<List<URI>> registered) {
    this.registered = registered;
    this.access = access;
    this.known = new LinkedHashSet<>(addresses);
    http = new HttpClients(access.tls(), access.authorization());
  }

  /**
   * The response to a change request.
   *
   * @param code the name of its {@link RefusalCode}
   */
  public record Reply(int status, String text, Optional<String> code) {
    public Reply(int status, String text) {
      this(status, text, Optional.empty());
    }

    /** As from Patroni, or from an agent of the previous release. */
    public boolean isUnknownRequest() {
      return status == 404 || status == 405 || status == 501;
    }

    public boolean isRefusedWith(RefusalCode refusal) {
      return status >= 400 && code.equals(Optional.of(refusal.text()));
    }

    /** Reads the body, and fails the command if it has another form. */
    public <T> T as(Class<T> type) {
      try {
        return read(ResponseJson.MAPPER.readTree(text), type);
      } catch (JsonProcessingException e) {
        throw new CliFailure("the agent's response is not valid JSON", e);
      }
    }
  }

  private static <T> T read(JsonNode body, Class<T> type) {
    return ResponseJson.read(body, type)
        .orElseThrow(() ->
            new CliFailure(
                "the response has an unexpected form. Check that this is the address of an"
                    + " agent."));
  }

  /**
   * The address of the member's REST API.
   *
   * @throws CliFailure if the member is reported as unreachable
   */
  public static URI addressOf(ClusterReport.Member member) {
    if (member.isUnreachable()) {
      throw new CliFailure(member.name() + " is unreachable. Check that its agent is running.");
    }
    return Connection.address(member.apiUrl().orElse(""));
  }

  /** One agent's response to a GET request, or the reason why it failed. */
  sealed interface Answer {
    record Received(JsonNode body) implements Answer {}

    /** Has the HTTP status, if that is the reason. */
    record Failed(String why, boolean timedOut, Optional<Integer> status) implements Answer {
      Failed(String why, boolean timedOut) {
        this(why, timedOut, Optional.empty());
      }

      boolean hasStatus(Integer... wanted) {
        return status.filter(List.of(wanted)::contains).isPresent();
      }
    }
  }

  /**
   * The cluster as one agent sees it now.
   *
   * @throws CliFailure when no agent answers, naming each one and its reason
   */
  public ClusterReport cluster() {
    var cluster = members();
    return cluster.withSystemIdentifier(cluster.systemIdentifier().or(this::systemIdentifier));
  }

  /** Returns the body of {@code /cluster}, and remembers the addresses of the reachable members. */
  public ClusterReport members() {
    var cluster = read(first("/cluster"), ClusterReport.class);
    cluster.members().stream()
        .filter(it -> !it.isUnreachable())
        .flatMap(it -> it.knownApiUrl().stream())
        .forEach(it -> known.add(Connection.address(it)));
    return cluster;
  }

  /** The timelines that ended, oldest first. */
  public JsonNode history() {
    return first("/history");
  }

  /**
   * The cluster's replication slots. Skips Patroni, which responds to this path with its status.
   */
  public List<SlotRow> slots() {
    members();
    return List.copyOf(known).stream()
        .flatMap(agent -> slots(agent).stream())
        .findFirst()
        .orElseThrow(() ->
            new CliFailure("no member reports replication slots. Patroni does not report them."));
  }

  /** As this member sees them; empty if it does not report them. */
  public Optional<List<SlotRow>> slots(ClusterReport.Member member) {
    return member.knownApiUrl().flatMap(it -> slots(Connection.address(it)));
  }

  private Optional<List<SlotRow>> slots(URI agent) {
    return getJson(agent, "/slots")
        .filter(JsonNode::isArray)
        .map(all -> all.valueStream().map(it -> read(it, SlotRow.class)).toList());
  }

  /**
   * The {@code /failovers} response of every member, because an election's winner may know more
   * than the others. Skips unreachable agents, and Patroni, which responds with its status.
   */
  public List<JsonNode> failovers() {
    members();
    return List.copyOf(known).stream()
        .flatMap(agent -> getJson(agent, "/failovers").stream())
        .filter(JsonNode::isArray)
        .toList();
  }

  /** The body of {@code /explain}: the reasons for each member's role, as one agent sees them. */
  public ExplainReport explanation() {
    return read(first("/explain"), ExplainReport.class);
  }

  /** The dynamic configuration; empty if the cluster has none yet, or refuses to show it. */
  public Optional<JsonNode> config() {
    return known.stream().flatMap(agent -> body(configOf(agent)).stream()).findFirst();
  }

  /** Why the agent that responded last refuses to show the dynamic configuration, if it does. */
  public Optional<String> configRefusal() {
    return configOf(known.getFirst()) instanceof Answer.Failed failed && failed.hasStatus(401, 403)
        ? Optional.of(failed.why())
        : Optional.empty();
  }

  private Answer configOf(URI agent) {
    return reveal(agent, "/config", it -> it.toString().contains(Problem.HIDDEN));
  }

  /** Sends the login only if there is something to reveal, because it may travel in clear text. */
  Answer reveal(URI agent, String path, Predicate<JsonNode> isRedacted) {
    var answer = ask(agent, path, READ_TIMEOUT, false);
    return access.authorization().isPresent()
            && body(answer).filter(isRedacted).isPresent()
            && ask(agent, path, READ_TIMEOUT, true) instanceof Answer.Received whole
        ? whole
        : answer;
  }

  /** Whether this agent accepts TLS. If so, no later change request falls back to plain HTTP. */
  public boolean requireTls(URI agent) {
    try {
      return http.requireTls(HttpRequest.newBuilder(agent).timeout(READ_TIMEOUT).build());
    } catch (IOException _) {
      return false;
    } catch (InterruptedException stop) {
      throw CliFailure.interrupted();
    }
  }

  /** The body of one agent's {@code /patroni}; empty if the request fails. */
  public Optional<AgentReport> status(URI agent) {
    return getJson(agent, "/patroni").flatMap(it -> ResponseJson.read(it, AgentReport.class));
  }

  public Optional<AgentReport> status(ClusterReport.Member member) {
    return status(addressOf(member));
  }

  /** Empty unless the cluster has a leader that responds. */
  public Optional<AgentReport> leaderStatus(ClusterReport cluster) {
    return cluster.leader().filter(it -> !it.isUnreachable()).flatMap(this::status);
  }

  public Reply post(ClusterReport.Member member, String path, Map<String, ?> body) {
    return post(addressOf(member), path, body, CHANGE_TIMEOUT);
  }

  /**
   * Sends a POST request to one agent, and waits for the result.
   *
   * @param agent empty for the agent that responded last
   * @throws CliFailure if there is no response; the request may still have been executed
   */
  public Reply post(Optional<URI> agent, String path, Map<String, ?> body) {
    return send("POST", agent.orElseGet(known::getFirst).resolve(path), body, CHANGE_TIMEOUT);
  }

  /** As {@link #post(Optional, String, Map)}, with the method DELETE. */
  public Reply delete(Optional<URI> agent, String path) {
    return send("DELETE", agent.orElseGet(known::getFirst).resolve(path), Map.of(), CHANGE_TIMEOUT);
  }

  /** As {@link #post(Optional, String, Map)}, with an explicit timeout. */
  public Reply post(URI agent, String path, Map<String, ?> body, Duration patience) {
    return send("POST", agent.resolve(path), body, patience);
  }

  /**
   * Replaces the dynamic configuration, through any agent.
   *
   * @param version the version on which the change is based, to detect a concurrent change
   */
  public Reply configure(Map<String, ?> settings, String version) {
    var to = known.getFirst().resolve("/config?expected=" + version);
    return send("PUT", to, settings, CHANGE_TIMEOUT);
  }

  /**
   * Asks an agent to restart itself, and returns its answer as a line of output.
   *
   * @throws CliFailure if it refuses
   */
  public String restartAgent(String name, URI agent) {
    var reply = post(Optional.of(agent), "/restart-agent", Map.of());
    if (reply.status() != 202) {
      throw new CliFailure(
          "the agent of %s was not restarted (status %d): %s"
              .formatted(name, reply.status(), reply.text()));
    }
    return "%s: %s".formatted(name, reply.text());
  }

  private Reply send(String method, URI to, Map<String, ?> body, Duration patience) {
    try {
      var request =
          HttpRequest.newBuilder(withReason(to))
              .timeout(patience)
              .header("Content-Type", "application/json")
              .method(
                  method, BodyPublishers.ofString(ResponseJson.MAPPER.writeValueAsString(body)));

      var response = http.send(request.build(), true, BodyHandlers.ofString());
      return new Reply(
          response.statusCode(), response.body(), response.headers().firstValue(REFUSAL_HEADER));
    } catch (SSLHandshakeException failure) {
      throw new CliFailure(
          "%s: %s. The request was not executed.".formatted(to, reason(failure, patience)));
    } catch (IOException failure) {
      throw new CliFailure(
          "%s: %s. The outcome is unknown; check `matriarch list`."
              .formatted(to, reason(failure, patience)));
    } catch (InterruptedException stop) {
      throw CliFailure.interrupted();
    }
  }

  private URI withReason(URI to) {
    return access
        .reason()
        .map(it -> URLEncoder.encode(it, StandardCharsets.UTF_8))
        .map(it -> URI.create(to + (to.getRawQuery() == null ? "?" : "&") + "reason=" + it))
        .orElse(to);
  }

  /** Patroni has it only in the status of a member. */
  private Optional<String> systemIdentifier() {
    return List.copyOf(known).stream()
        .flatMap(agent -> status(agent).stream())
        .flatMap(status -> status.databaseSystemIdentifier().stream())
        .findFirst();
  }

  /**
   * The {@code /events} stream of the first agent that responds. Reading blocks until a line
   * arrives or the stream is closed.
   *
   * @throws CliFailure if no agent responds
   */
  public Stream<String> events() {
    var silent = new ArrayList<String>();
    for (var agent : List.copyOf(known)) {
      var request = HttpRequest.newBuilder(agent.resolve("/events")).timeout(READ_TIMEOUT).build();
      try {
        var response = http.send(request, false, BodyHandlers.ofLines());
        if (response.statusCode() == 200) {
          known.addFirst(agent);
          return response.body();
        }
        response.body().close();
        silent.add("  %s: HTTP status %d".formatted(request.uri(), response.statusCode()));
      } catch (IOException failure) {
        silent.add("  %s: %s".formatted(request.uri(), reason(failure, READ_TIMEOUT)));
      } catch (InterruptedException stop) {
        throw CliFailure.interrupted();
      }
    }
    if (known.addAll(registered.get())) {
      return events();
    }
    throw noAgentReachable(silent);
  }

  /** All addresses that were given or learned. */
  public List<URI> addresses() {
    return List.copyOf(known);
  }

  /** Asks this agent first from here on. */
  public void prefer(URI agent) {
    known.addFirst(agent);
  }

  /** Adds an agent to those that are tried. */
  public void learn(URI agent) {
    known.add(agent);
  }

  private static CliFailure noAgentReachable(List<String> silent) {
    return new CliFailure(
        silent.stream()
            .collect(
                Collectors.joining(
                    "\n",
                    "could not reach any agent:\n",
                    "\nUse --url http://HOST:PORT to connect to the agent of another member.")));
  }

  private JsonNode first(String path) {
    var silent = new LinkedHashMap<URI, Answer.Failed>();
    return firstOf(List.copyOf(known), path, READ_TIMEOUT, silent)
        .or(() ->
            firstOf(
                registered.get().stream().filter(it -> !known.contains(it)).toList(),
                path,
                READ_TIMEOUT,
                silent))
        .or(() -> firstOf(timedOut(silent), path, RETRY_TIMEOUT, silent))
        .orElseThrow(() ->
            noAgentReachable(
                silent.entrySet().stream()
                    .map(it -> "  %s: %s".formatted(it.getKey().resolve(path), it.getValue().why()))
                    .toList()));
  }

  private static List<URI> timedOut(Map<URI, Answer.Failed> silent) {
    return silent.entrySet().stream()
        .filter(it -> it.getValue().timedOut())
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Returns the first successful response, and records the failures before it in {@code silent}.
   */
  private Optional<JsonNode> firstOf(
      List<URI> agents, String path, Duration timeout, Map<URI, Answer.Failed> silent) {
    for (var agent : agents) {
      switch (ask(agent, path, timeout, false)) {
        case Answer.Received(var body) -> {
          known.addFirst(agent);
          return Optional.of(body);
        }
        case Answer.Failed why -> silent.put(agent, why);
      }
    }
    return Optional.empty();
  }

  private Optional<JsonNode> getJson(URI agent, String path) {
    return getJson(agent, path, READ_TIMEOUT);
  }

  /** One attempt at one agent; empty unless it responds with status 200. */
  public Optional<JsonNode> getJson(URI agent, String path, Duration timeout) {
    return body(ask(agent, path, timeout, false));
  }

  private static Optional<JsonNode> body(Answer answer) {
    return switch (answer) {
      case Answer.Received(var body) -> Optional.of(body);
      case Answer.Failed _ -> Optional.empty();
    };
  }

  private Answer ask(URI agent, String path, Duration timeout, boolean needsLogin) {
    var request = HttpRequest.newBuilder(agent.resolve(path)).timeout(timeout).build();
    try {
      var response = http.send(request, needsLogin, BodyHandlers.ofString());
      if (response.statusCode() == 401 || response.statusCode() == 403) {
        return new Answer.Failed(
            "HTTP status %d, %.300s"
                .formatted(response.statusCode(), PlainText.line(response.body())),
            false,
            Optional.of(response.statusCode()));
      }
      return response.statusCode() == 200
          ? new Answer.Received(ResponseJson.MAPPER.readTree(response.body()))
          : new Answer.Failed(
              "HTTP status " + response.statusCode(), false, Optional.of(response.statusCode()));
    } catch (JsonProcessingException noJson) {
      return new Answer.Failed(
          "the response is not valid JSON. Check that this is the address of an agent.", false);
    } catch (IOException failure) {
      return new Answer.Failed(reason(failure, timeout), failure instanceof HttpTimeoutException);
    } catch (InterruptedException stop) {
      throw CliFailure.interrupted();
    }
  }

  private static String reason(IOException failure, Duration patience) {
    return RequestFailure.reason(
        failure, patience, "Set ctl.cacert to the CA certificate, or use --insecure");
  }

  @Override
  public void close() {
    http.close();
  }
}
