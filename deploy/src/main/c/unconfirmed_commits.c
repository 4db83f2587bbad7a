/*
 * Keeps clients from seeing a commit that no standby has. PostgreSQL hides its rows only while its session waits, so they appear when
 * a shutdown ends that session, and after the next start. A retry that finds them writes nothing, and succeeds without waiting.
 */
#include "commit_guard.h"

#include <signal.h>

#include "access/transam.h"
#include "access/xact.h"
#include "access/xloginsert.h"
#if PG_VERSION_NUM >= 150000
#include "access/xlogrecovery.h"
#endif
#include "catalog/objectaccess.h"
#include "catalog/pg_control.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "common/controldata_utils.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "replication/logicalworker.h"
#include "replication/walreceiver.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/pmsignal.h"
#include "storage/shmem.h"
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"
#if PG_VERSION_NUM >= 170000
#include "utils/wait_event.h"
#endif

#if PG_VERSION_NUM >= 170000
#define WAIT_EVENT() WaitEventExtensionNew("CommitGuard")
#else
#define WAIT_EVENT() PG_WAIT_EXTENSION
#endif

#if PG_VERSION_NUM >= 180000
#define BEFORE_18(parameter)
#else
#define BEFORE_18(parameter) , parameter
#endif

/* Its header, libpq/libpq.h, would require those of Kerberos and OpenSSL. */
extern bool pq_check_connection(void);

/* Begins anew after a crash. No lock is needed: each field changes in one direction, and any writer's position will do. */
static volatile struct {
  XLogRecPtr started_with;
  bool was_primary;
  bool is_confirmed;
  bool has_logged;
  bool is_ending;
} *server;

static shmem_startup_hook_type next_startup_hook;
static ExecutorRun_hook_type next_run_hook;
static ProcessUtility_hook_type next_utility_hook;
static object_access_hook_type next_access_hook;
static struct sigaction usual_termination;

/* PostgreSQL reserves memory for structures this small. */
static void on_startup(void) {
  bool unused;
  ControlFileData *control = get_controlfile(DataDir, &unused);

  if (next_startup_hook) next_startup_hook();
  server = ShmemInitStruct("commit guard", sizeof *server, &unused);
  memset((void *) server, 0, sizeof *server);
  server->was_primary = control->state != DB_IN_ARCHIVE_RECOVERY && control->state != DB_SHUTDOWNED_IN_RECOVERY;
  pfree(control);
}

/* Only a shutdown makes the postmaster terminate a client's session. This runs before the session stops waiting for standbys. */
static void on_termination(int number, siginfo_t *signal, void *context) {
  if (signal->si_code == SI_USER && signal->si_pid == PostmasterPid) server->is_ending = true;
  if (usual_termination.sa_flags & SA_SIGINFO) usual_termination.sa_sigaction(number, signal, context);
  else usual_termination.sa_handler(number);
}

static void watch_for_the_end(void) {
  static bool is_watching;
  struct sigaction action;

  if (is_watching) return;
  is_watching = true;
  sigaction(SIGTERM, NULL, &usual_termination);
  action = usual_termination;
  action.sa_sigaction = on_termination;
  action.sa_flags |= SA_SIGINFO;
  sigaction(SIGTERM, &action, NULL);
}

/* The postmaster signals the sessions one by one, and this one's turn may come after the client has its answer. */
static void end_with_the_server(void) {
  if (MyBackendType == B_BACKEND && !proc_exit_inprogress && (server->is_ending || !PostmasterIsAlive()))
    ereport(FATAL, errcode(ERRCODE_ADMIN_SHUTDOWN), errmsg("terminating connection because the server is shutting down"));
}

/* What a promoted standby has received is on two hosts. Merely asking for WAL sets both of these positions alike. */
static bool has_streamed(void) {
  XLogRecPtr before_last_write;

  return GetWalRcvFlushRecPtr(&before_last_write, NULL) > before_last_write;
}

/* A waiting session reloads no configuration. It learns of a change from the next statement of another, such as the agent's. */
static bool may_have_unconfirmed_commits(void) {
  if (server->is_confirmed) return false;
  if (RecoveryInProgress()) {
    /* The agent gives a former primary a source of WAL only if that has all of its commits. */
    if (server->was_primary && (is_set(PrimaryConnInfo) || is_set(recoveryRestoreCommand))) server->was_primary = false;
    return server->was_primary && is_set(SyncRepStandbyNames);
  }
  if (!server->started_with) server->started_with = FLUSHED_POSITION();
  if (!is_set(SyncRepStandbyNames) || has_streamed() || CONFIRMED_POSITION() >= server->started_with) server->is_confirmed = true;
  return !server->is_confirmed;
}

static bool needs_standbys(void) { return synchronous_commit > SYNCHRONOUS_COMMIT_LOCAL_FLUSH; }

/* Returns whether a request that shows commits must wait. */
static bool begin_request(void) {
  if (MyBackendType != B_BACKEND) return false;
  watch_for_the_end();
  end_with_the_server();
  return may_have_unconfirmed_commits() && needs_standbys();
}

/* A login trigger has no query string. */
static bool begin_statement(void) { return begin_request() && debug_query_string; }

/* A standby that has all WAL already may not report its position for wal_receiver_status_interval. */
static void prompt_standbys(void) {
  char nothing = 0;

  XLogBeginInsert();
  XLogRegisterData(&nothing, sizeof nothing);
  XLogSetRecordFlags(XLOG_MARK_UNIMPORTANT);
  XLogFlush(XLogInsert(RM_XLOG_ID, XLOG_NOOP));
}

void nap(long milliseconds) {
  WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, milliseconds, WAIT_EVENT());
  ResetLatch(MyLatch);
#if PG_VERSION_NUM >= 140000
  /* Sessions of clients that have given up would take all connections. */
  if (MyProcPort && !pq_check_connection()) InterruptPending = ClientConnectionLost = true;
#endif
  CHECK_FOR_INTERRUPTS();
}

static void wait_for_standbys(void) {
  bool has_prompted = false;

  if (!server->has_logged) {
    server->has_logged = true;
    ereport(LOG, errmsg("statements wait until a standby has the commits from before this start"), errhidestmt(true));
  }
  for (long nap_ms = 1; may_have_unconfirmed_commits(); nap_ms = longer_nap(nap_ms)) {
    if (!has_prompted && !RecoveryInProgress()) {
      has_prompted = true;
      prompt_standbys();
    }
    nap(nap_ms);
  }
}

/* Queries of the catalogs must work: the agent, poolers and backup tools need them to bring a standby back. */
static bool query_shows_commits(QueryDesc *query) {
  ListCell *cell;

  foreach (cell, query->plannedstmt->rtable) {
    RangeTblEntry *entry = lfirst(cell);

    if (entry->rtekind == RTE_RELATION &&
        (entry->relid >= FirstNormalObjectId || entry->relid == LargeObjectRelationId || entry->relid == LargeObjectMetadataRelationId))
      return true;
  }
  return false;
}

static bool function_shows_commits(Oid function) {
  const char *name = function < FirstNormalObjectId ? get_func_name(function) : NULL;

  return name && (strncmp(name, "lo_", 3) == 0 || strcmp(name, "pg_xact_status") == 0 || strcmp(name, "txid_status") == 0);
}

/* The queries inside other statements, such as CALL, reach the executor. */
static bool utility_shows_commits(Node *statement) {
  return IsA(statement, CopyStmt) || ends_prepared_transaction(statement) ||
         (GetCommandLogLevel(statement) != LOGSTMT_ALL && !IsA(statement, AlterSystemStmt));
}

/* A statement may have waited for the locks of a commit. Even its error, such as a duplicate key, would show that commit. */
static void on_run(QueryDesc *query, ScanDirection direction, uint64 count BEFORE_18(bool once)) {
  if (begin_statement() && query_shows_commits(query)) wait_for_standbys();
  PG_TRY();
  next_run_hook(query, direction, count BEFORE_18(once));
  PG_FINALLY();
  end_with_the_server();
  PG_END_TRY();
}

static void on_utility(UTILITY_PARAMETERS) {
  if (begin_statement() && utility_shows_commits(plan->utilityStmt)) wait_for_standbys();
  PG_TRY();
  next_utility_hook(UTILITY_ARGUMENTS);
  PG_FINALLY();
  end_with_the_server();
  PG_END_TRY();
}

/* Drivers call the functions for large objects without a statement. */
static void on_access(ObjectAccessType access, Oid catalog, Oid object, int part, void *detail) {
  if (access == OAT_FUNCTION_EXECUTE && begin_request() && function_shows_commits(object)) wait_for_standbys();
  if (next_access_hook) next_access_hook(access, catalog, object, part, detail);
}

static void on_transaction_event(XactEvent event, void *unused) {
  if (event == XACT_EVENT_PRE_COMMIT) {
    /* Triggers and the unread parts of a WITH query run after the executor's hook. */
    end_with_the_server();
    /* A subscription's worker begins with a transaction. Then it tells the publisher to forget all that this server has applied. */
    if (IsLogicalWorker() && !proc_exit_inprogress && needs_standbys() && may_have_unconfirmed_commits()) wait_for_standbys();
  }
  /* The postmaster's death also ends a commit's wait. This runs before its locks are released; others may learn of the death later. */
  if (ProcDiePending && IsUnderPostmaster && !PostmasterIsAliveInternal()) server->is_ending = true;
}

void hide_unconfirmed_commits(void) {
  RegisterXactCallback(on_transaction_event, NULL);
  next_startup_hook = shmem_startup_hook;
  shmem_startup_hook = on_startup;
  next_run_hook = ExecutorRun_hook ? ExecutorRun_hook : standard_ExecutorRun;
  ExecutorRun_hook = on_run;
  next_utility_hook = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
  ProcessUtility_hook = on_utility;
  next_access_hook = object_access_hook;
  object_access_hook = on_access;
}
