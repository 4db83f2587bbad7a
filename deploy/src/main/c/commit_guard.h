#include "postgres.h"

#include "tcop/utility.h"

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

__attribute__((visibility("hidden"))) void hide_unconfirmed_commits(void);
