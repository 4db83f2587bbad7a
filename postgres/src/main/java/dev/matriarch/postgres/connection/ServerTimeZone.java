package dev.matriarch.postgres.connection;

import java.time.ZoneId;
import java.util.Date;
import java.util.TimeZone;

/**
 * The host's time zone under a name that every PostgreSQL knows.
 *
 * <p>The JDBC driver asks for a session in the Java platform's time zone, by its name, and a server
 * that lacks it lets nobody in: {@code US/Eastern} is one that only some hosts have. Sessions here
 * need no time zone. Logs do, so all but the name stays as it is.
 */
final class ServerTimeZone extends TimeZone {
  private static final long serialVersionUID = 1;

  private final TimeZone host;

  private ServerTimeZone(TimeZone host) {
    this.host = host;
    setID("GMT");
  }

  /** From now on, for all of this process. */
  static void install() {
    var zone = TimeZone.getDefault();
    if (!(zone instanceof ServerTimeZone)) {
      TimeZone.setDefault(new ServerTimeZone(zone));
    }
  }

  @Override
  public ZoneId toZoneId() {
    return host.toZoneId();
  }

  @Override
  public int getOffset(int era, int year, int month, int day, int dayOfWeek, int milliseconds) {
    return host.getOffset(era, year, month, day, dayOfWeek, milliseconds);
  }

  @Override
  public int getOffset(long date) {
    return host.getOffset(date);
  }

  @Override
  public void setRawOffset(int offsetMillis) {
    host.setRawOffset(offsetMillis);
  }

  @Override
  public int getRawOffset() {
    return host.getRawOffset();
  }

  @Override
  public boolean useDaylightTime() {
    return host.useDaylightTime();
  }

  @Override
  public boolean inDaylightTime(Date date) {
    return host.inDaylightTime(date);
  }
}
