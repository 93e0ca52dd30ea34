/*
 * A stored quota that answers one call without its grain, while writes fail and its shard closes.
 *
 * Whenever the key has no owner and no row, its record counts exactly the granted permits: nobody gets too much, and nobody loses a permit.
 * ModelTests removes each guard with -DWITHOUT=guard.
 */

#define GrainAfterFailure 1
#define ExactWrite 2
#define UnstoredStateMoves 3
#ifndef WITHOUT
#define WITHOUT 0
#endif
#define Has(guard) (WITHOUT != guard)

mtype = { Nobody, OneCall, Grain, Parcel };

mtype owner = Nobody;
byte record, used, granted;
byte calls = 3, failures = 2, closings = 2;
bit isExact = 1;

/* A write that fails may have taken effect. */
inline write(count) {
    if
    :: record = count; isWritten = 1
    :: failures > 0 -> failures--; record = count; isWritten = 0
    :: failures > 0 -> failures--; isWritten = 0
    fi;
    isExact = isWritten && count == used
}

inline acquire(ahead) {
    calls--;
    used++;
    write(used + ahead);
    if
    :: isWritten -> granted++
    :: else -> used--
    fi
}

init {
    bit isWritten;
    do
    :: atomic { owner == Nobody && calls > 0 -> owner = OneCall; used = record; acquire(!Has(ExactWrite)) }

    /* Such an owner has no timer, so it cannot write later. */
    :: atomic { owner == OneCall -> owner = (isWritten || !Has(GrainAfterFailure) -> Nobody : Grain) }
    :: atomic { owner == Grain && calls > 0 -> acquire(1) }
    :: atomic { owner == Grain && !isExact -> write(used) }
    :: atomic { owner == Grain && isExact -> owner = Nobody }

    /* A closing shard gives each owner one write. The next silo activates a bucket that is not stored. */
    :: atomic { (owner == Grain || owner == OneCall) && closings > 0 ->
        closings--;
        write(used);
        owner = (isExact || !Has(UnstoredStateMoves) -> Nobody : Parcel) }
    :: atomic { owner == Parcel -> owner = Grain }
    :: record < granted || owner == Nobody && record != granted -> assert(false)
    :: timeout -> break
    od;
    assert(owner == Nobody)
}
