package dev.matriarch.http;

import dev.matriarch.http.status.StatusApi;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A check as load balancers and monitors send it: anonymous, and without a body. Any request that
 * needs decoding, or has a header that could matter, is left to Pekko HTTP.
 *
 * @param isLast whether the connection ends after the response
 */
record PlainCheck(String method, String path, String query, boolean isLast) {
  private static final Pattern REQUEST =
      Pattern.compile(
          """
          (OPTIONS|GET|HEAD) \\x20 (/[a-z_-]{0,32}) (?: \\? ([\\w=&.-]{0,512}) )? \\x20 HTTP/1\\.([01]) \\r\\n
          (?i:
            (?: (connection:\\x20close)
              | content-length:\\x200
              | (?: host | user-agent | accept | accept-encoding
                  | x-haproxy-server-state | x-prometheus-scrape-timeout-seconds
                ): [\\x20-~]*+
            ) \\r\\n
          ){0,8}
          \\r\\n
          """,
          Pattern.COMMENTS);

  /** Empty unless the text is exactly one such request. */
  static Optional<PlainCheck> parse(String text) {
    var request = REQUEST.matcher(text);
    if (!request.matches() || !StatusApi.isPolled(request.group(2))) {
      return Optional.empty();
    }
    var isLast = request.group(4).equals("0") || request.group(5) != null;
    var query = Objects.requireNonNullElse(request.group(3), "");
    return Optional.of(new PlainCheck(request.group(1), request.group(2), query, isLast));
  }
}
