/*
 * Keeps a cancel request from ending a commit's wait for synchronous standbys, which PostgreSQL would report as a success.
 * Cancel requests, statement_timeout and lock_timeout all arrive as SIGINT, so that signal is only recorded during a commit.
 */
#include "commit_guard.h"

#include <signal.h>

#include "access/xact.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "tcop/pquery.h"
#include "utils/guc.h"

PG_MODULE_MAGIC;

#define OWN_FILE "/commit_guard.so"

PGDLLEXPORT void _PG_init(void);

static ProcessUtility_hook_type next_hook;
static struct sigaction usual_action;
static volatile sig_atomic_t was_canceled;
static bool is_holding;
static bool is_loaded = true;

static void record_cancel(int number) { was_canceled = true; }

static void hold_cancels(void) {
  struct sigaction recording = {.sa_handler = record_cancel, .sa_flags = SA_RESTART};

  if (is_holding) return;
  is_holding = true;
  was_canceled = false;
  sigaction(SIGINT, &recording, &usual_action);
  if (QueryCancelPending) was_canceled = true;
  QueryCancelPending = false;
}

static void release_cancels(bool deliver) {
  if (!is_holding) return;
  is_holding = false;
  sigaction(SIGINT, &usual_action, NULL);
  if (was_canceled && deliver) raise(SIGINT);
}

static void on_transaction_event(XactEvent event, void *unused) {
  if (event == XACT_EVENT_PRE_COMMIT || event == XACT_EVENT_PRE_PREPARE) {
    if (TransactionIdIsValid(GetTopTransactionIdIfAny())) hold_cancels();
  } else if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_PREPARE || event == XACT_EVENT_ABORT) {
    /* A procedure, VACUUM or a worker continues after its commit, and must still stop. Any other statement has succeeded. */
    release_cancels(ActivePortal != NULL || MyBackendType != B_BACKEND);
  }
}

/* The end of a prepared transaction waits for standbys without any transaction event. */
static void on_utility(UTILITY_PARAMETERS) {
  volatile bool holds = ends_prepared_transaction(plan->utilityStmt);

  if (holds) hold_cancels();
  PG_TRY();
  next_hook(UTILITY_ARGUMENTS);
  PG_FINALLY();
  if (holds) release_cancels(false);
  PG_END_TRY();
}

/*
 * The agent puts this library before the user's list. If the parameter kept that value, each reload would log an error and flag a
 * pending restart, and tools would copy the path to other servers. PostgreSQL loads the remaining libraries from a copy of the list.
 */
static void restore_users_list(void) {
  const char *own = strstr(shared_preload_libraries_string, OWN_FILE);
  const char *rest = own ? own + strlen(OWN_FILE) : NULL;

  if (rest) SetConfigOption("shared_preload_libraries", pstrdup(rest + (*rest == ',')), PGC_POSTMASTER, PGC_S_ARGV);
}

void _PG_init(void) {
  if (!process_shared_preload_libraries_in_progress) return;
  restore_users_list();
  DefineCustomBoolVariable("matriarch.commit_guard", "Shows that a commit cannot be canceled.", NULL, &is_loaded, true, PGC_INTERNAL,
                           GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL, NULL);
  RegisterXactCallback(on_transaction_event, NULL);
  next_hook = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
  ProcessUtility_hook = on_utility;
  hold_back_logical_consumers();
  /* Last, so that its wait comes before cancel requests are held. */
  hide_unconfirmed_commits();
}
