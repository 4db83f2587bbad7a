/*
 * Keeps logical consumers behind the synchronous standbys. After a failover, one that was ahead would keep commits that the cluster
 * has lost, and skip the new primary's up to its own position. PostgreSQL does this only for slots with the failover option.
 */
#include "commit_guard.h"

/* They select headers that only the structure Port needs, which must not be used here. */
#undef USE_SSL
#undef USE_OPENSSL
#undef ENABLE_GSS

#include "libpq/libpq.h"
#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "postmaster/interrupt.h"
#include "replication/slot.h"
#include "replication/walsender.h"
#include "storage/latch.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

static const PQcommMethods *next_methods;
static PQcommMethods own_methods;

/* Up to where the standbys must have the WAL before the consumer may see a message. */
static XLogRecPtr position_of(const char *message, size_t length) {
  uint64 stated;

  if (length <= sizeof stated || (*message != 'w' && *message != 'k')) return InvalidXLogRecPtr;
  memcpy(&stated, message + 1, sizeof stated);
  stated = pg_ntoh64(stated);
  /* A change has its own position, but is sent because of the record that follows sentPtr, such as its commit. */
  return *message == 'w' ? Max(stated, MyWalSnd->sentPtr + 1) : stated;
}

/* A consumer that can itself confirm commits would wait for its own reply. */
static bool is_ahead(XLogRecPtr position) {
  return is_set(SyncRepStandbyNames) && MyWalSnd->sync_standby_priority == 0 && !RecoveryInProgress() &&
         CONFIRMED_POSITION() < position && CONFIRMED_POSITION() < FLUSHED_POSITION();
}

static void hold_back(XLogRecPtr position) {
  TimestampTz begun = GetCurrentTimestamp();

  for (long nap_ms = 1; is_ahead(position); nap_ms = longer_nap(nap_ms)) {
    /* Otherwise the slot would stay in use after its consumer is gone, and a shutdown would never end. */
    if (wal_sender_timeout > 0 && TimestampDifferenceExceeds(begun, GetCurrentTimestamp(), wal_sender_timeout))
      ereport(FATAL, errcode(ERRCODE_CONNECTION_FAILURE),
              errmsg("terminating logical replication because the synchronous standbys have not confirmed its next change"));
    /* The WAL sender finds a broken connection again. */
    (void) next_methods->flush_if_writable();
    nap(nap_ms);
    if (ConfigReloadPending) {
      ConfigReloadPending = false;
      ProcessConfigFile(PGC_SIGHUP);
      SyncRepInitConfig();
    }
  }
  /* A nap may have taken the wake-up for new WAL or for a shutdown. */
  SetLatch(MyLatch);
}

static void on_message(char type, const char *message, size_t length) {
  if (type == 'd' && MyWalSnd && MyReplicationSlot && SlotIsLogical(MyReplicationSlot)) {
    XLogRecPtr position = position_of(message, length);

    if (is_ahead(position)) hold_back(position);
  }
  next_methods->putmessage_noblock(type, message, length);
}

void hold_back_logical_consumers(void) {
  next_methods = PqCommMethods;
  own_methods = *next_methods;
  own_methods.putmessage_noblock = on_message;
  PqCommMethods = &own_methods;
}
