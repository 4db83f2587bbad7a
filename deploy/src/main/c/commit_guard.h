#include "postgres.h"

#include "access/xlog.h"
#include "replication/syncrep.h"
#include "replication/walsender_private.h"
#include "tcop/utility.h"

#if PG_VERSION_NUM >= 150000
#define FLUSHED_POSITION() GetFlushRecPtr(NULL)
#else
#define FLUSHED_POSITION() GetFlushRecPtr()
#endif

#define CONFIRMED_POSITION() (((volatile WalSndCtlData *) WalSndCtl)->lsn[SYNC_REP_WAIT_FLUSH])

#if PG_VERSION_NUM >= 140000
#define SINCE_14(parameter) parameter,
#else
#define SINCE_14(parameter)
#endif

#define UTILITY_PARAMETERS                                                                                             \
  PlannedStmt *plan, const char *text, SINCE_14(bool read_only) ProcessUtilityContext context, ParamListInfo parameters, \
      QueryEnvironment *environment, DestReceiver *receiver, QueryCompletion *completion
#define UTILITY_ARGUMENTS plan, text, SINCE_14(read_only) context, parameters, environment, receiver, completion

static inline bool ends_prepared_transaction(Node *statement) {
  return IsA(statement, TransactionStmt) && (((TransactionStmt *) statement)->kind == TRANS_STMT_COMMIT_PREPARED ||
                                             ((TransactionStmt *) statement)->kind == TRANS_STMT_ROLLBACK_PREPARED);
}

static inline bool is_set(const char *parameter) { return parameter && *parameter; }

static inline long longer_nap(long milliseconds) { return Min(2 * milliseconds, 64); }

/* One step of a wait for standbys. It ends the session if that has been asked for, or if the client is gone. */
__attribute__((visibility("hidden"))) void nap(long milliseconds);

__attribute__((visibility("hidden"))) void hide_unconfirmed_commits(void);
__attribute__((visibility("hidden"))) void hold_back_logical_consumers(void);
