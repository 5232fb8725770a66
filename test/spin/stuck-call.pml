/*
 * One stuck refund, with the runs that may send it and an operator who may resolve it. This models the design, not the code.
 * Each step is one transaction, one event in Temporal or one remote call. Spin tries every order of the steps, and checks:
 *
 *   - The customer is never paid twice.
 *   - When nothing more can happen, the customer has been paid and no run still waits.
 *
 * To see what goes wrong without a guard, copy this file to an empty folder and run:
 *
 *   spin -DOFF=BLOCK -run stuck-call.pml && spin -DOFF=BLOCK -t stuck-call.pml
 */

mtype:guard = {
  ATTEMPT_RECALLS,   /* src/saga/worker/leased-call.ts: every attempt reads the histories, also a first run's */
  LONG_LEASE,        /* src/saga/worker/leased-call.ts: a lease outlasts the timeout of its call */
  DOUBT,             /* src/saga/worker/leased-call.ts: a lost or pending result leaves the call in doubt */
  BLOCK,             /* src/saga/postgres/calls.ts: no attempt gets a lease after a resolve */
  AWAIT_LEASES,      /* src/saga/postgres/derived-state.ts: a resolve is final only when no lease is live */
  EXPIRY_IS_DOUBT,   /* src/saga/postgres/derived-state.ts: an expired lease leaves the outcome unknown */
  RESOLVE_RECALLS,   /* src/saga/client/operator.ts: a resolve reads the histories first */
  ABORT_REMEMBERS,   /* src/saga/client/recovery/run-facts.ts: a resolve that a repair got at its abort counts */
  RELEASE_IDLE,      /* src/saga/client/recovery/next-action.ts: a run that waits for a settled call is woken */
  FOLLOW_PENDING,    /* src/domain/account/allocation/resolve-covers.ts: a resolve follows a pending refund, and the operator pays nothing */
  OWED_AGAIN         /* src/domain/account/allocation/resolve-covers.ts: if that refund fails, the debt shows again */
};
#ifndef OFF
#define OFF 0
#endif
#define ON(guard) (OFF != guard)

/* The provider. All attempts send the same key, so it makes at most one refund. */
mtype:result = { absent, pending, succeeded, failed };
mtype:result refund = absent;

/* Temporal. A terminated run is not open, but its attempt may still be on a worker. */
#define FIRST 0
#define REPAIR 1
#define RESET 2
mtype:phase = { unborn, due, checked, calling, gotSuccess, gotRejection, gotNoResult, idle, ended };
mtype:phase at[3] = unborn;
bool isOpen[3], hasSignal[3];
bool historyHasSignal, historyHasAbort, historyHasSuccess, historyHasDoubt;
#define HOLDS_RESULT(r) (at[r] == gotSuccess || at[r] == gotRejection || at[r] == gotNoResult)
#define ON_WORKER(r) (at[r] == checked || at[r] == calling || HOLDS_RESULT(r))

/* Postgres. A lease whose worker has died moves to the slot ORPHAN. */
#define ORPHAN 3
mtype:state = { stuck, resolved, done };
mtype:state row = stuck;
mtype:tenure = { vacant, live, expired };
mtype:tenure lease[4] = vacant;
bool isBlocked, isInDoubt, outcomeUnknown, isSignalDue;
#define ANY_LEASE(is) (lease[FIRST] == is || lease[REPAIR] == is || lease[RESET] == is || lease[ORPHAN] == is)
#define IS_QUIET (!ANY_LEASE(live) || !ON(AWAIT_LEASES))

/* The operator. */
mtype:progress = { watching, resolving, accepted, following, paidByHand };
mtype:progress operator = watching;

/* Limits keep the model finite. Faults may also stop at any time. */
byte failuresLeft = 2;
bool mayCrash = true, mayRestore = true, hasFaults = true;

/* Makes a resolve final if it can be. */
inline derive() {
  if
  :: row == stuck && isBlocked && IS_QUIET ->
     row = resolved;
     outcomeUnknown = isInDoubt || (ANY_LEASE(expired) && ON(EXPIRY_IS_DOUBT))
  :: else
  fi
}

/* Stores what the histories say. */
#define HISTORY_HAS_RESOLVE (historyHasSignal || (historyHasAbort && ON(ABORT_REMEMBERS)))
inline recall() {
  isBlocked = isBlocked || HISTORY_HAS_RESOLVE;
  isInDoubt = isInDoubt || historyHasDoubt;
  row = (historyHasSuccess -> done : row);
  derive()
}

inline finish(r) { isOpen[r] = false; hasSignal[r] = false; at[r] = ended }
inline goOn(r, next) { if :: isOpen[r] && row == stuck -> at[r] = next :: else -> finish(r) fi }
inline signal(r) { hasSignal[r] = isOpen[r]; historyHasSignal = historyHasSignal || isOpen[r] }

/* Temporal times the attempt out, and retries it if its run is open. */
inline loseAttempt(r) {
  if :: ON_WORKER(r) -> historyHasDoubt = true; at[r] = (isOpen[r] -> due : ended) :: else fi;
  lease[r] = vacant
}

inline call(r) {
  if
  :: failuresLeft > 0 -> failuresLeft--; if :: at[r] = gotRejection :: at[r] = gotNoResult fi
  :: if :: refund == absent -> refund = succeeded :: refund == absent -> refund = pending :: else fi;
     if
     :: refund == succeeded -> at[r] = gotSuccess
     :: refund == failed -> at[r] = gotRejection
     :: refund == pending -> at[r] = gotNoResult
     :: failuresLeft > 0 -> failuresLeft--; at[r] = gotNoResult
     fi
  fi;
  printf("run %d calls: %e, and the refund is %e\n", r, at[r], refund)
}

inline release(r) {
  lease[r] = vacant;
  if
  :: at[r] == gotSuccess -> row = done; historyHasSuccess = historyHasSuccess || isOpen[r]; finish(r)
  :: at[r] == gotRejection -> derive(); goOn(r, idle)
  :: at[r] == gotNoResult -> isInDoubt = isInDoubt || ON(DOUBT); historyHasDoubt = true; derive(); goOn(r, due)
  fi
}

proctype Run(byte r) {
end:
  do
  :: d_step { at[r] == due ->
       if :: ON(ATTEMPT_RECALLS) || r != FIRST -> recall() :: else fi;
       goOn(r, checked) }
  :: d_step { at[r] == checked ->
       if
       :: row != done && !(isBlocked && ON(BLOCK)) -> lease[r] = live; at[r] = calling
       :: else -> derive(); goOn(r, due)
       fi }
  :: atomic { at[r] == calling -> call(r) }
  :: d_step { HOLDS_RESULT(r) -> release(r) }
  :: d_step { hasSignal[r] && (at[r] == due || at[r] == idle) && IS_QUIET -> recall(); finish(r) }
  /* A retry, and the reconciler's release. */
  :: d_step { at[r] == idle && row == stuck && !isBlocked -> at[r] = due }
  :: d_step { at[r] == idle && row != stuck && ON(RELEASE_IDLE) -> at[r] = due }
  :: d_step { lease[r] == live && (HOLDS_RESULT(r) || !ON(LONG_LEASE)) ->
       lease[r] = expired; printf("the lease of run %d expires\n", r) }
  :: d_step { hasFaults && mayCrash && lease[r] != vacant ->
       mayCrash = false; lease[ORPHAN] = lease[r]; loseAttempt(r); printf("the worker of run %d dies\n", r) }
  od
}

proctype Operator() {
end:
  do
  :: d_step { operator == watching && row == stuck ->
       if :: ON(RESOLVE_RECALLS) -> recall() :: else fi;
       operator = resolving }
  :: d_step { operator == resolving && row == stuck ->
       operator = accepted; isBlocked = true; isSignalDue = true; derive(); printf("resolve\n") }
  /* The operator looks at the provider only if the resolve says that its outcome is unknown. */
  :: d_step { operator == accepted && row == resolved ->
       if
       :: outcomeUnknown && (refund == succeeded || (refund == pending && ON(FOLLOW_PENDING))) -> operator = following
       :: else -> operator = paidByHand; printf("the operator pays\n")
       fi }
  :: d_step { operator == following && refund == failed && ON(OWED_AGAIN) ->
       operator = paidByHand; printf("the operator pays the debt that shows again\n") }
  od
}

/* The API's signal, the reconciler, the clock and the bank. */
proctype Background() {
end:
  do
  :: d_step { isSignalDue -> isSignalDue = false; signal(FIRST); signal(REPAIR); signal(RESET) }
  :: d_step { row == stuck && (historyHasSuccess || (isBlocked -> IS_QUIET : HISTORY_HAS_RESOLVE)) -> recall() }
  :: d_step { at[REPAIR] == unborn && !isOpen[FIRST] && !isOpen[RESET] && row != done ->
       recall(); isOpen[REPAIR] = true; at[REPAIR] = due; historyHasAbort = isBlocked; printf("repair\n") }
  :: d_step { lease[ORPHAN] == live -> lease[ORPHAN] = expired }
  :: atomic { refund == pending -> if :: refund = succeeded :: refund = failed fi; printf("the refund has %e\n", refund) }
  od
}

/* A restore stops the workers. A resolve that has reached no history cannot survive it, so that case is left out. */
#define CAN_RESTORE (operator == watching || operator == resolving || historyHasSignal || historyHasAbort)
inline restore() {
  loseAttempt(FIRST); loseAttempt(REPAIR); loseAttempt(RESET); lease[ORPHAN] = vacant;
  row = stuck; isBlocked = false; isInDoubt = false; outcomeUnknown = false; isSignalDue = false;
  operator = (operator == resolving -> watching : operator)
}

proctype Faults() {
  do
  :: d_step { isOpen[FIRST] ->
       isOpen[FIRST] = false; historyHasDoubt = historyHasDoubt || at[FIRST] != idle;
       if :: ON_WORKER(FIRST) :: else -> finish(FIRST) fi; printf("terminate\n") }
  :: atomic { at[RESET] == unborn && !isOpen[FIRST] ->
       isOpen[RESET] = true; if :: at[RESET] = due :: at[RESET] = idle fi; printf("reset, without the signals\n") }
  :: d_step { mayRestore && CAN_RESTORE -> mayRestore = false; restore(); printf("restore\n") }
  :: hasFaults = false; break
  od
}

#define PAYMENTS ((refund == succeeded) + (operator == paidByHand))
init {
  atomic {
    isOpen[FIRST] = true; at[FIRST] = due;
    run Run(FIRST); run Run(REPAIR); run Run(RESET); run Operator(); run Background(); run Faults()
  }
  if
  :: PAYMENTS > 1 -> assert(PAYMENTS <= 1)
  :: timeout -> assert(PAYMENTS == 1); assert(!isOpen[FIRST] && !isOpen[REPAIR] && !isOpen[RESET])
  fi
}
