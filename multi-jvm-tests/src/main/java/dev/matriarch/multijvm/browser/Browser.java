package dev.matriarch.multijvm.browser;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.LogFile;
import dev.matriarch.multijvm.store.NetworkTunnel;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** A headless Chromium with one tab, controlled through the DevTools protocol. */
public final class Browser implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final ChildProcess process;
  private final HttpClient http;
  private final DevTools tab;
  private final Optional<NetworkTunnel> tunnel;

  private Browser(
      ChildProcess process, HttpClient http, DevTools tab, Optional<NetworkTunnel> tunnel) {
    this.process = process;
    this.tunnel = tunnel;
    this.http = http;
    this.tab = tab;
  }

  /** Debian's package {@code chromium}; empty: it is not installed. */
  public static Optional<Path> program() {
    return Stream.of("/usr/bin/chromium").map(Path::of).filter(Files::isExecutable).findFirst();
  }

  /**
   * Starts the browser.
   *
   * @param profile an empty directory for its exclusive use
   * @param options further arguments for Chromium
   */
  public static Browser start(Path profile, String... options) {
    return start(Optional.empty(), profile, options);
  }

  /** As {@link #start(Path, String...)}, in a network namespace; empty means that of the test. */
  public static Browser start(Optional<String> namespace, Path profile, String... options) {
    var command = new ArrayList<>(List.of(program().orElseThrow().toString()));
    command.addAll(
        List.of(
            "--headless",
            "--disable-gpu",
            "--disable-quic",
            "--no-first-run",
            "--no-proxy-server",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            "--remote-debugging-port=0",
            "--user-data-dir=" + profile));
    if (System.getProperty("user.name").equals("root")) {
      command.add("--no-sandbox");
    }
    command.addAll(List.of(options));
    command.add("about:blank");
    var process =
        new Launch(command)
            .inside(namespace)
            .start(profile.resolveSibling(profile.getFileName() + ".log"));
    var http = HttpClient.newHttpClient();
    try {
      var port = new LogFile(profile.resolve("DevToolsActivePort"));
      Await.until("the browser", PATIENCE, () -> port.lines().size() > 1, () -> "it did not start");
      var own = Integer.parseInt(port.lines().getFirst());
      var tunnel =
          namespace.map(it -> new NetworkTunnel(new Place("127.0.0.1", 0, own, 0, namespace), it));
      var tab = DevTools.connect(http, tab(http, tunnel.map(NetworkTunnel::port).orElse(own)));
      for (var domain : List.of("Page", "Runtime", "Log", "Network")) {
        tab.call(domain + ".enable", Map.of());
      }
      return new Browser(process, http, tab, tunnel);
    } catch (IOException | RuntimeException e) {
      process.close();
      throw new IllegalStateException("could not connect to the browser", e);
    }
  }

  /** The option that makes Chromium accept the keys of these certificates. */
  public static String trusting(List<Path> certificates)
      throws IOException, GeneralSecurityException {
    var hashes = new StringJoiner(",", "--ignore-certificate-errors-spki-list=", "");
    for (var certificate : certificates) {
      try (var in = Files.newInputStream(certificate)) {
        var key = CertificateFactory.getInstance("X.509").generateCertificate(in).getPublicKey();
        hashes.add(
            Base64.getEncoder()
                .encodeToString(MessageDigest.getInstance("SHA-256").digest(key.getEncoded())));
      }
    }
    return hashes.toString();
  }

  private static URI tab(HttpClient http, int port) throws IOException {
    var list = URI.create("http://127.0.0.1:%d/json/list".formatted(port));
    try {
      var answer = http.send(HttpRequest.newBuilder(list).build(), BodyHandlers.ofString());
      for (var target : JSON.readTree(answer.body())) {
        if (target.path("type").asText().equals("page")) {
          return URI.create(target.path("webSocketDebuggerUrl").asText());
        }
      }
      throw new IOException("the browser has no tab: " + answer.body());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** Goes to a page, and does not wait for it. */
  public void open(String address) {
    tab.call("Page.navigate", Map.of("url", address));
  }

  /**
   * The value of an expression of JavaScript in the page; a promise is waited for.
   *
   * @throws IllegalStateException if it throws
   */
  public JsonNode value(String expression) {
    var result =
        tab.call(
            "Runtime.evaluate",
            Map.of("expression", expression, "returnByValue", true, "awaitPromise", true));
    if (result.has("exceptionDetails")) {
      throw new IllegalStateException(expression + ": " + result.path("exceptionDetails"));
    }
    return result.path("result").path("value");
  }

  /** The visible text of the first element that matches the selector; empty if none does. */
  public String text(String selector) {
    return value(
            "document.querySelector(%s)?.innerText ?? ''".formatted(JSON.valueToTree(selector)))
        .asText();
  }

  /** Waits until an element has a text. */
  public Duration awaitText(String selector, String part) {
    return Await.until(
        "\"%s\" in %s".formatted(part, selector),
        PATIENCE,
        () -> text(selector).contains(part),
        () -> text("body"));
  }

  /** Waits until an expression of JavaScript is true. */
  public void await(String condition) {
    Await.until(
        condition,
        PATIENCE,
        () -> value("!!(%s)".formatted(condition)).asBoolean(),
        () -> text("body"));
  }

  /** Focuses an element and clicks it, as a mouse does. */
  public void click(String selector) {
    value(
        "(it => { it.focus(); it.click(); })(document.querySelector(%s))"
            .formatted(JSON.valueToTree(selector)));
  }

  /** Types into whatever has the focus. */
  public void type(String text) {
    tab.call("Input.insertText", Map.of("text", text));
  }

  /** Emulates a screen of this size, or a phone if it is narrow. */
  public void resize(int width, int height) {
    tab.call(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", width < 500));
  }

  /** A PNG of the whole page. */
  public byte[] picture() {
    var shot = tab.call("Page.captureScreenshot", Map.of("captureBeyondViewport", true));
    return Base64.getDecoder().decode(shot.path("data").asText());
  }

  /**
   * Exceptions, errors in the console, and what the page was not allowed to load. Requests to
   * agents that are down or starting are left out: an agent allows a member's origin only once it
   * has heard that member.
   */
  public List<String> complaints() {
    return tab.complaints().stream()
        .filter(
            it -> !it.contains("\"source\":\"network\"") && !it.contains("blocked by CORS policy"))
        .toList();
  }

  @Override
  public void close() {
    http.shutdownNow();
    tunnel.ifPresent(NetworkTunnel::close);
    process.close();
  }
}
