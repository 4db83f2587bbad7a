package dev.matriarch.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The web UI and its event stream over a real port. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PageTest {
  private static final int STREAMS_MAX = 64;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final LiveServer server = start();

  private static LiveServer start() {
    try {
      return LiveServer.start(Views.leader().view());
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @AfterAll
  void stop() {
    server.close();
  }

  private String get(String path) throws IOException {
    return server.exchange("GET %s HTTP/1.0\r\n\r\n".formatted(path));
  }

  /**
   * Opens an event stream, with retries: a closed one counts toward the limit until a write to it
   * fails.
   */
  private LiveServer.Connection watch() throws IOException {
    for (var end = System.nanoTime() + TIMEOUT.toNanos(); System.nanoTime() < end; ) {
      var reader = server.connect();
      reader.send("GET /events HTTP/1.1\r\nHost: a\r\nOrigin: http://10.0.0.3:8008\r\n\r\n");
      var head = reader.head();
      if (head.startsWith("HTTP/1.1 200")) {
        assertThat(head)
            .contains("text/event-stream", "Access-Control-Allow-Origin: http://10.0.0.3:8008");
        return reader;
      }
      reader.close();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
    throw new AssertionError("those who have left count for ever");
  }

  @Test
  void thePageLoadsNothingFromElsewhereAndMakesNoMarkupOfText() throws IOException {
    assertThat(get("/ui")).startsWith("HTTP/1.1 308").contains("Location: ui/");
    assertThat(get("/ui/"))
        .startsWith("HTTP/1.1 200")
        .contains("default-src 'none'", "require-trusted-types-for 'script'")
        .contains(
            "connect-src 'self' http://10.0.0.1:8008 https://10.0.0.1:8008 http://10.0.0.3:8008")
        .contains("<title>Matriarch</title>");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"/ui/..%2FGate.class", "/ui/package-info.class", "/ui/none.js", "/ui/a/b"})
  void unknownFilesAreNotFound(String path) throws IOException {
    assertThat(get(path)).startsWith("HTTP/1.1 404");
  }

  @Test
  void aClientOfTheEventStreamGetsTheStateAndItsChanges() throws IOException {
    server.show(Views.leader().view());
    try (var reader = watch()) {
      assertThat(reader.until("\n\n"))
          .startsWith("event: cluster\ndata: {\"seen_by\": \"db2\"")
          .contains("\"happened\": [");
      server.show(Views.leader().pause().view());
      assertThat(reader.until("The cluster was paused\"}]")).contains("event: cluster");
      server.show(Views.leader().view());
      assertThat(reader.until("The cluster was resumed\"}]")).contains("event: cluster");
    }
  }

  @Tag("timing")
  @Test
  void readersThatAreStuckDelayNoHealthCheckAndAreLimited() throws IOException {
    var stuck = new ArrayList<LiveServer.Connection>();
    try {
      for (var it = 0; it < STREAMS_MAX; it++) {
        stuck.add(watch());
      }
      assertThat(get("/events"))
          .startsWith("HTTP/1.1 503")
          .contains("too many event streams (the limit is 64)");
      var longest = Duration.ZERO;
      for (var it = 0; it < 40; it++) {
        server.show(Views.leader().tags(Map.of("turn", it)).view());
        var begin = System.nanoTime();
        assertThat(get("/primary")).startsWith("HTTP/1.1 200");
        var took = Duration.ofNanos(System.nanoTime() - begin);
        longest = took.compareTo(longest) > 0 ? took : longest;
      }
      assertThat(longest).isLessThan(Duration.ofSeconds(1));
    } finally {
      for (var reader : stuck) {
        reader.close();
      }
    }
  }

  @Test
  void userTextCannotInjectLinesIntoTheEventStream() throws IOException {
    server.show(Views.leader().tags(Map.of("rack", "</script>\n\ndata: x")).view());
    try (var reader = watch()) {
      assertThat(reader.until("</script>\\n\\ndata: x")).doesNotContain("\ndata: x");
    }
  }
}
