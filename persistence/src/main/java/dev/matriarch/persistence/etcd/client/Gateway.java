package dev.matriarch.persistence.etcd.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.settings.EtcdSettings;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends one request to one member of etcd. */
final class Gateway implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Gateway.class);

  /** About ten times the size of all keys of a cluster with a hundred members. */
  private static final long ANSWER_MAX_BYTES = 8L << 20;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

  /** Includes the TLS handshake, which at first takes seconds on a busy host. */
  private static final Duration TLS_CONNECT_TIMEOUT = Duration.ofSeconds(5);

  private static final int OK = 200;

  private final EtcdSettings settings;
  private final Executor threads;
  private final Map<URI, AdaptiveTimeout> timeouts = new ConcurrentHashMap<>();
  private volatile Optional<Client> client = Optional.empty();

  @GuardedBy("this")
  private boolean isClosed;

  /** An HTTP client, with the modification times of the TLS files that it has loaded. */
  private record Client(HttpClient http, List<Optional<FileTime>> files) {}

  /** The files of {@code etcd3} cannot be used. */
  private static final class UnusableFiles extends Exception {
    private static final long serialVersionUID = 1;

    final String sentence;

    UnusableFiles(String sentence) {
      super(sentence);
      this.sentence = sentence;
    }
  }

  Gateway(EtcdSettings settings, Executor threads) {
    this.threads = threads;
    this.settings = settings;
  }

  /** Sends a POST request. {@code token} is empty without authentication. */
  EtcdResponse ask(URI member, String path, byte[] question, String token, Duration timeout) {
    var content = new TrackedBody(question);
    var answer = answer(post(member, path, content, token), timeout, content::isSent);
    return answer instanceof EtcdResponse.Unable(var text, _) && !content.isSent()
        ? new EtcdResponse.Unable(text, true)
        : answer;
  }

  /** Sends a GET request. */
  EtcdResponse get(URI member, String path, Duration timeout) {
    return answer(HttpRequest.newBuilder(URI.create(member + path)).build(), timeout, () -> true);
  }

  /** Sends a GET request for a page that is not JSON; empty if it fails. */
  Optional<String> text(URI member, String path, Duration timeout) {
    try {
      var pending =
          http()
              .sendAsync(
                  HttpRequest.newBuilder(URI.create(member + path)).build(),
                  BodyHandlers.limiting(BodyHandlers.ofString(), ANSWER_MAX_BYTES));
      return Optional.of(await(pending, timeout, () -> false))
          .filter(it -> it.statusCode() == OK)
          .map(it -> it.body());
    } catch (UnusableFiles | ExecutionException | TimeoutException e) {
      LOG.debug("could not read {}{}: {}", member, path, e.toString());
      return Optional.empty();
    }
  }

  private EtcdResponse answer(HttpRequest request, Duration minimum, BooleanSupplier isSent) {
    var adaptive = timeouts.computeIfAbsent(request.uri(), _ -> new AdaptiveTimeout());
    var timeout = adaptive.atLeast(minimum);
    try {
      var http = http();
      var sentAt = System.nanoTime();
      var pending =
          http.sendAsync(
              request, BodyHandlers.limiting(BodyHandlers.ofByteArray(), ANSWER_MAX_BYTES));
      var _ =
          pending.thenAccept(it -> {
            if (it.statusCode() == OK) {
              adaptive.responded(sentAt);
            }
          });
      var response = await(pending, timeout, isSent);
      return AnswerReader.read(response.statusCode(), response.body());
    } catch (UnusableFiles e) {
      return new EtcdResponse.Refused(e.sentence);
    } catch (ExecutionException e) {
      return NetworkFailure.of(e, "https".equals(request.uri().getScheme()));
    } catch (TimeoutException e) {
      adaptive.expired(timeout);
      return new EtcdResponse.Unable(
          "no response within %.0f s".formatted(timeout.toMillis() / 1000.0), false);
    }
  }

  /**
   * Opens a streaming response.
   *
   * @throws IOException if the stream does not start
   */
  InputStream open(URI member, String path, byte[] question, String token, Duration timeout)
      throws IOException {
    try {
      var response =
          await(
              http()
                  .sendAsync(
                      post(member, path, new TrackedBody(question), token),
                      BodyHandlers.ofInputStream()),
              timeout,
              () -> false);
      if (response.statusCode() == OK) {
        return response.body();
      }
      response.body().close();
      throw new IOException("status %d".formatted(response.statusCode()));
    } catch (UnusableFiles e) {
      throw new IOException(e.sentence, e);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("no response, %s".formatted(e), e);
    }
  }

  private static HttpRequest post(URI member, String path, TrackedBody trackedBody, String token) {
    var request =
        HttpRequest.newBuilder(URI.create(member + path))
            .header("Content-Type", "application/json")
            .POST(trackedBody);
    return (token.isEmpty() ? request : request.header("Authorization", token)).build();
  }

  /**
   * Waits for the whole response. The timeout of an {@link HttpRequest} would end with the headers.
   *
   * @param runsOn whether the request is left to finish after the timeout. One that has not been
   *     sent must be canceled, because the caller repeats it on another member
   */
  private static <T> T await(CompletableFuture<T> answer, Duration timeout, BooleanSupplier runsOn)
      throws ExecutionException, TimeoutException {
    try {
      return answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      if (runsOn.getAsBoolean()) {
        CompletableFuture.delayedExecutor(AdaptiveTimeout.MAX.toMillis(), TimeUnit.MILLISECONDS)
            .execute(() -> answer.cancel(true));
      } else {
        answer.cancel(true);
      }
      throw e;
    } catch (InterruptedException e) {
      answer.cancel(true);
      Thread.currentThread().interrupt();
      throw new ExecutionException(new IOException("the agent is shutting down", e));
    }
  }

  private synchronized HttpClient http() throws UnusableFiles {
    if (client.isEmpty()) {
      use(newClient());
    }
    return client.get().http();
  }

  /**
   * Reloads changed TLS files, and keeps the previous ones while the new ones are unusable. It
   * reads without the lock, so that a hung disk delays no request.
   */
  void reloadTlsFiles() {
    if (client.filter(it -> !it.files().equals(written())).isEmpty()) {
      return;
    }
    try {
      use(newClient());
      LOG.info("reloaded the TLS files for etcd");
    } catch (UnusableFiles e) {
      LOG.warn(
          "could not load the new TLS files for etcd; keeping the previous ones: {}", e.sentence);
    }
  }

  private synchronized void use(Client next) {
    client.ifPresent(it -> it.http().shutdown());
    client = Optional.of(next);
    if (isClosed) {
      close();
    }
  }

  private Client newClient() throws UnusableFiles {
    var files = written();
    return new Client(
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .connectTimeout(EtcdTls.isUsed(settings) ? TLS_CONNECT_TIMEOUT : CONNECT_TIMEOUT)
            .executor(threads)
            .sslContext(tls())
            .build(),
        files);
  }

  private SSLContext tls() throws UnusableFiles {
    return switch (EtcdTls.read(settings)) {
      case PemContext.Usable(var context) -> context;
      case PemContext.Unusable(var problems) ->
          throw new UnusableFiles(
              problems.stream().map(Object::toString).collect(Collectors.joining(" ")));
    };
  }

  private List<Optional<FileTime>> written() {
    return Stream.concat(
            settings.caFile().stream(),
            settings.certificate().stream().flatMap(it -> Stream.of(it.certFile(), it.keyFile())))
        .map(Gateway::written)
        .toList();
  }

  private static Optional<FileTime> written(Path file) {
    try {
      return Optional.of(Files.getLastModifiedTime(file));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  @Override
  public synchronized void close() {
    client.ifPresent(it -> it.http().shutdownNow());
    isClosed = true;
  }
}
