package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.JvmNode;
import java.util.List;

/** What a site turns on that has PostgreSQL 18 and uses its features. */
final class ModernSite {
  private static final String PARAMETERS =
      """
      summarize_wal: 'on'
      io_method: worker
      io_workers: 4
      idle_replication_slot_timeout: 1min
      transaction_timeout: 10s
      min_wal_size: 128MB
      """;

  private ModernSite() {}

  /** Changes the file of a member that has not started. */
  static void configure(JvmNode node) {
    node.edit("        max_wal_size: 96MB\n", (PARAMETERS + "max_wal_size: 256MB").indent(8));
    node.edit("  dcs:\n", "  initdb: [{wal-segsize: 64}]\n  dcs:\n");
  }

  /** Makes each login to the primary a commit. */
  static void auditLogins(JvmNode leader) {
    leader.execute(
        """
        CREATE TABLE logins (role name, at timestamptz);
        CREATE FUNCTION audit() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS $$
        BEGIN
          IF NOT pg_is_in_recovery() THEN
            INSERT INTO public.logins VALUES (session_user, now());
          END IF;
        END $$;
        CREATE EVENT TRIGGER audit ON login EXECUTE FUNCTION audit()
        """);
  }

  /** Requires that no procedure has lost a setting or the trigger. */
  static void check(Life life) {
    for (var node : life.cluster().dataNodes()) {
      var found =
          node.query(
              """
              SELECT concat_ws(' ', current_setting('wal_segment_size'),
                current_setting('summarize_wal'), current_setting('io_workers'),
                current_setting('idle_replication_slot_timeout'),
                current_setting('transaction_timeout'), EXISTS (SELECT FROM logins WHERE role = 'app'))
              """);
      life.require(
          "the site's settings on %s, not %s".formatted(node, found),
          found.equals(List.of("64MB on 4 1min 10s t")));
    }
  }
}
