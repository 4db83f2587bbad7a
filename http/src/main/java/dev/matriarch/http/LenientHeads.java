package dev.matriarch.http;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.headers.Host;
import org.apache.pekko.util.ByteString;

/**
 * Repairs the heads of a connection's requests where Pekko HTTP is stricter than Patroni.
 *
 * <ul>
 *   <li>Empty lines before a request are dropped (RFC 9112, 2.2).
 *   <li>A missing {@code Host} header is added. HAProxy's {@code http-check send … ver HTTP/1.1}
 *       sends none by default, so every health check would fail.
 *   <li>A {@code Host} header that Pekko cannot parse, and would call missing, gets a name that no
 *       member has.
 * </ul>
 *
 * <p>Bodies are never changed. After one without a plain {@code Content-Length}, nothing is.
 */
final class LenientHeads {
  /** Above the server's own limit for request headers, so the server rejects anything longer. */
  private static final int HEAD_BYTES_MAX = 16 * 1024;

  private static final long UNKNOWN_LENGTH = Long.MAX_VALUE;
  private static final Pattern END = Pattern.compile("\\n\\r?\\n");
  private static final Pattern HOST = Pattern.compile("(?i)(?<=\\nhost:)[^\\r\\n]*+");
  private static final Pattern FRAMING =
      Pattern.compile("(?i)\\n(?:content-length|transfer-encoding)[^\\r\\n]*+");
  private static final Pattern LENGTH = Pattern.compile("(?i)\\ncontent-length: *(\\d{1,18}) *");

  private ByteString pending = ByteString.emptyByteString();
  private long bodyLeft;

  /** Consumes incoming bytes, and returns those that can be forwarded. */
  List<ByteString> accept(ByteString bytes) {
    var forwarded = new ArrayList<ByteString>();
    pending = pending.concat(bytes);
    while (!pending.isEmpty()) {
      if (bodyLeft > 0) {
        var length = (int) Math.min(bodyLeft, pending.size());
        forwarded.add(pending.take(length));
        pending = pending.drop(length);
        bodyLeft -= length;
      } else if (pending.head() == '\r' || pending.head() == '\n') {
        pending = pending.drop(1);
      } else {
        var text = pending.take(HEAD_BYTES_MAX).decodeString(StandardCharsets.ISO_8859_1);
        var end = END.matcher(text);
        if (end.find()) {
          var head = text.substring(0, end.end());
          forwarded.add(ByteString.fromString(withHost(head), StandardCharsets.ISO_8859_1));
          pending = pending.drop(head.length());
          bodyLeft = bodyLength(head);
        } else if (text.length() == HEAD_BYTES_MAX) {
          bodyLeft = UNKNOWN_LENGTH;
        } else {
          break;
        }
      }
    }
    return forwarded;
  }

  private static long bodyLength(String head) {
    var lines = FRAMING.matcher(head).results().toList();
    if (lines.isEmpty()) {
      return 0;
    }
    var length = LENGTH.matcher(lines.getFirst().group());
    return lines.size() == 1 && length.matches() ? Long.parseLong(length.group(1)) : UNKNOWN_LENGTH;
  }

  private static String withHost(String head) {
    var host = HOST.matcher(head);
    if (host.find()) {
      return isValid(host.group()) ? head : host.replaceFirst(" unknown.invalid");
    }
    var afterRequestLine = head.indexOf('\n') + 1;
    var requestLine = head.substring(0, afterRequestLine);
    return requestLine.stripTrailing().endsWith(" HTTP/1.1")
        ? requestLine + "Host: localhost\r\n" + head.substring(afterRequestLine)
        : head;
  }

  private static boolean isValid(String host) {
    try {
      return HttpHeader.parse("Host", host.strip()) instanceof Host;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }
}
