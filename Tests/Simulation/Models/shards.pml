/*
 * The opening, handover, loss and snapshot of one shard with one key, on three silos. docs/architecture.md describes the protocol.
 *
 * Upper bound: each grant is made on the key's latest state. A new bucket may take its place only if a lost silo had the key, and the shard
 * counts as lost. The manual states a bound for a silo that was declared dead, so its grants are not checked, but the overlap must end.
 * Lower bound: a shard counts as lost only if a lost silo had a part of it, or if it was never open.
 * Progress: there is no cycle, and in every final state each stop has ended and the key has one owner.
 *
 * A call is one step unless it is lost or late. ModelTests sets the numbers below, and removes each guard with -DWITHOUT=guard.
 */

#ifndef MOVES
#define MOVES 0      /* a claim ends for any reason, or a silo opens a shard that another one serves */
#endif
#ifndef MISHAPS
#define MISHAPS 0    /* lost answers, late requests and late answers */
#endif
#ifndef STOPS
#define STOPS 0
#endif
#ifndef CRASHES
#define CRASHES 0
#endif
#ifndef CUTS
#define CUTS 0       /* a silo is declared dead, and goes on */
#endif
#ifndef TWINS
#define TWINS 0      /* two silos claim the shard at once */
#endif
#ifndef JOINS
#define JOINS 0      /* 1: the third silo joins later */
#endif

#define LiveRefusal 1
#define OpeningId 2
#define PageId 3
#define CheckAtStart 4
#define Acknowledgement 5
#define SendWaitersAway 6
#define CatchUp 7
#define Fence 8
#define GoodbyeWhenEmpty 9
#define RowCount 10
#define LossByShard 11
#define LossMoves 12
#define PagesKept 13
#define Snapshot 14
#define WaitForSnapshot 15
#define EmptyPage 16
#ifndef WITHOUT
#define WITHOUT 0
#endif
#define Has(guard) (WITHOUT != guard)

#define N 3
#define Nobody 3
#define Nothing 7
#define MostGrants 2

#define Absent 0
#define Active 1
#define ShuttingDown 2
#define Dead 3

#define Closed 0
#define Open 1

#define NoClaim 0
#define Asking 1
#define Taking 2

#define NoEntry 0
#define Row 1
#define Awake 2

/* The bits of a seal, which a closed shard sends with each page. */
#define Sealed 1
#define CountsRow 2
#define WasLost 4

typedef Silo {
    unsigned status : 2;        /* in the membership table */
    unsigned view : 6;          /* the table as this silo has read it */
    bit runs;
    bit saidGoodbye;
    bit isStoring;              /* it writes its snapshot, and answers no opening */
    bit isRestored;             /* it has taken the snapshots, or knows that there are none */
    bit shard;
    bit isWhole;                /* the shard has opened here, and nothing has left since */
    bit isLost;
    unsigned seal : 3;
    unsigned claim : 2;
    unsigned toAsk : 3;
    unsigned holders : 3;
    unsigned toAcknowledge : 3; /* the id of the page that it has received from its first holder */
    bit isStarting;             /* an activation exists, and has not taken the key yet */
    bit hasWaiter;
    bit drains;
    unsigned entry : 2;
    unsigned value : 3;         /* the grants that the entry knows of */
    unsigned parcel : 3;
    unsigned page : 3;          /* the id under which the parcel was sent */
    unsigned pages : 3
}

Silo s[N];
byte grants;
byte storedRow = Nothing, storedSeal;

/* The truth, which no silo can read. */
bit keyWasLost, shardWasLost = 1;

byte moves = MOVES, mishaps = MISHAPS, stops = STOPS, crashes = CRASHES, cuts = CUTS, twins = TWINS;

/* One late request and one late answer. */
byte requestFrom = Nobody, requestTo, requestAcknowledges;
bit requestTakes;
byte answerTo = Nobody, answerValue;

#define Table (s[0].status | s[1].status << 2 | s[2].status << 4)
#define Sees(h, x) (s[h].view >> 2 * x & 3)
#define IsHost(status) (status == Active || status == ShuttingDown)
#define IsMember(h) (s[h].runs && IsHost(s[h].status))
#define SeesLoss(h, x) (Sees(h, x) == Dead && !s[x].saidGoodbye)
#define KnowsLoss(h) (SeesLoss(h, 0) || SeesLoss(h, 1) || SeesLoss(h, 2))
#define HostBit(h, x) ((x != h && IsHost(Sees(h, x)) && !s[x].saidGoodbye) << x)
#define First(set) (set & 1 -> 0 : (set & 2 -> 1 : 2))
#define HasKey(h) (s[h].entry != NoEntry || s[h].parcel != Nothing)
#define Holds(h) (HasKey(h) || s[h].isWhole || s[h].seal != 0)
#define IsSealedEmpty(h) (s[h].seal != 0 && !(s[h].seal & CountsRow) && Has(EmptyPage))
#define HasPage(h) (s[h].parcel != Nothing || IsSealedEmpty(h))
#define SeesActive(h) (Sees(h, 0) == Active || Sees(h, 1) == Active || Sees(h, 2) == Active)
#define MayStore(h, x) (HostBit(h, x) && (!s[x].runs || s[x].isStoring || Sees(x, h) == Absent))
#define HasRestored(h, x) (x != h && Sees(h, x) == Active && s[x].isRestored && !s[x].isStoring)
#define IsComplete(h) (s[h].seal != 0 && (s[h].parcel != Nothing || !(s[h].seal & CountsRow) || !Has(RowCount)))
#define HasClaim(h) (s[h].claim != NoClaim && s[h].status != Dead)
#define Claims (HasClaim(0) + HasClaim(1) + HasClaim(2))
#define Serves(h) (IsMember(h) && s[h].status == Active && s[h].shard == Open)
#define IsServed (Serves(0) || Serves(1) || Serves(2))
#define Answers(h) (s[h].runs && (s[h].shard == Open || s[h].entry == Awake))

#define Listens(h, from) (s[h].runs && s[h].isRestored && !s[h].isStoring && Sees(h, from) != Dead && (s[h].claim == NoClaim || !Has(LiveRefusal)))
#define Takes(h, x) (s[h].holders != 0 && x == First(s[h].holders) && s[h].claim == Taking && Listens(x, h))
#define KnowsAsker(h, from) (Sees(h, 0) >= Sees(from, 0) && Sees(h, 1) >= Sees(from, 1) && Sees(h, 2) >= Sees(from, 2) || !Has(CatchUp))

inline beginRound(h) {
    s[h].claim = (Sees(h, h) == Active -> Asking : NoClaim);
    s[h].toAsk = (Sees(h, h) == Active -> HostBit(h, 0) | HostBit(h, 1) | HostBit(h, 2) : 0);
    s[h].holders = 0;
    s[h].toAcknowledge = 0
}

inline endClaim(h) {
    s[h].claim = NoClaim;
    s[h].toAsk = 0;
    s[h].holders = 0;
    s[h].toAcknowledge = 0
}

inline close(h) {
    s[h].shard = Closed;
    s[h].drains = s[h].entry != NoEntry
}

inline sealShard(h) {
    if
    :: s[h].isWhole ->
        s[h].seal = Sealed | (s[h].parcel != Nothing -> CountsRow : 0) | (s[h].isLost && Has(LossMoves) -> WasLost : 0);
        s[h].isWhole = 0; s[h].isLost = 0
    :: else
    fi
}

inline lose(h) {
    keyWasLost = keyWasLost || HasKey(h);
    shardWasLost = shardWasLost || Holds(h)
}

inline acknowledge(h, id) {
    if
    :: id != 0 && (id == s[h].page || !Has(PageId)) ->
        s[h].parcel = Nothing; s[h].page = 0;
        s[h].seal = (IsSealedEmpty(h) -> 0 : s[h].seal)
    :: else
    fi
}

inline numberPage(h) {
    if
    :: s[h].page == 0 -> s[h].pages++; s[h].page = s[h].pages
    :: else
    fi
}

inline vanish(h) {
    lose(h);
    s[h].isStoring = 0; s[h].isRestored = 0; s[h].isWhole = 0; s[h].isLost = 0; s[h].seal = 0;
    endClaim(h);
    s[h].runs = 0; s[h].view = 0; s[h].shard = Closed; s[h].isStarting = 0; s[h].hasWaiter = 0;
    s[h].drains = 0; s[h].entry = NoEntry; s[h].value = 0; s[h].parcel = Nothing; s[h].page = 0; s[h].pages = 0
}

inline takeKey(h) {
    if
    :: s[h].entry == NoEntry ->
        assert(!s[h].isLost || shardWasLost || !IsMember(h));
        s[h].value = (s[h].isLost && keyWasLost -> grants : 0)
    :: else
    fi;
    s[h].entry = Awake
}

/* What silo h and silo x can do to each other. */
inline between(h, x) {
    if
    /* The opener asks each host for its consent. */
    :: d_step { s[h].claim == Asking && s[h].toAsk & 1 << x && Listens(x, h) && KnowsAsker(x, h) ->
        s[h].toAsk = s[h].toAsk & ~(1 << x);
        s[h].holders = s[h].holders | Holds(x) << x }
    :: d_step { (s[h].toAsk | s[h].holders) & 1 << x && (Sees(h, x) == Dead || s[x].saidGoodbye) -> beginRound(h) }

    /* When all have consented, it takes the pages. The first request closes the shard, and each later one acknowledges the last page. */
    :: d_step { Takes(h, x) && (s[x].shard == Open || s[x].entry != NoEntry && !s[x].drains) -> close(x) }
    :: Takes(h, x) && s[x].shard == Closed && s[x].entry == NoEntry;
        sealShard(x);
        acknowledge(x, s[h].toAcknowledge);
        if
        /* The pages of other keys follow. */
        :: !HasPage(x) && s[h].toAcknowledge != 0 -> s[h].toAcknowledge = 0
        :: !HasPage(x) && s[h].toAcknowledge == 0 ->
            if
            :: s[h].seal = s[h].seal | s[x].seal; s[h].holders = s[h].holders & ~(1 << x)
            :: mishaps > 0 -> mishaps--; beginRound(h)
            fi;
            s[x].seal = 0;
            if
            :: s[h].status == Dead -> lose(h)
            :: else
            fi
        :: else ->
            numberPage(x);
            if
            :: s[h].parcel = (s[x].parcel == Nothing -> s[h].parcel : s[x].parcel);
                s[h].seal = s[h].seal | s[x].seal; s[h].toAcknowledge = s[x].page;
                if
                :: s[h].status == Dead -> lose(h)
                :: else
                fi;
                s[h].parcel = (KnowsLoss(h) && !Has(PagesKept) -> Nothing : s[h].parcel)
            :: mishaps > 0 -> mishaps--; beginRound(h)
            :: mishaps > 0 && answerTo == Nobody -> mishaps--; answerTo = h; answerValue = s[x].parcel; endClaim(h)
            fi;
            if
            :: !Has(Acknowledgement) -> s[x].parcel = Nothing; s[x].page = 0
            :: else
            fi
        fi

    /* A request is lost or late, and the opener begins again. */
    :: d_step { mishaps > 0 && requestFrom == Nobody &&
            (s[h].claim == Asking && s[h].toAsk & 1 << x || s[h].claim == Taking && s[h].holders != 0 && x == First(s[h].holders)) ->
        mishaps--;
        requestFrom = h; requestTo = x; requestTakes = s[h].claim == Taking; requestAcknowledges = s[h].toAcknowledge;
        beginRound(h) }
    fi
}

inline calls(h) {
    if
    /* Any cache may send a call here. The activation takes the key only if the shard is still open. */
    :: d_step { s[h].runs && s[h].status == Active && s[h].shard == Open && s[h].entry != Awake && !s[h].isStarting && grants < MostGrants ->
        s[h].isStarting = 1 }
    :: d_step { s[h].isStarting ->
        s[h].isStarting = 0;
        if
        :: s[h].shard == Open || !Has(CheckAtStart) -> takeKey(h)
        :: else
        fi }

    /* A grant. A caller may stay, and wait for more. */
    :: s[h].entry == Awake && IsMember(h) && grants < MostGrants;
        assert(s[h].value == grants);
        grants++;
        s[h].value = grants;
        s[h].hasWaiter = s[h].shard == Open;
        if
        :: s[h].shard == Open -> s[h].entry = Row; s[h].hasWaiter = 0
        :: skip
        fi

    /* The closing. Orleans ends an activation only after its open calls. */
    :: d_step { s[h].drains && s[h].hasWaiter && Has(SendWaitersAway) -> s[h].hasWaiter = 0 }
    :: d_step { s[h].drains && !s[h].hasWaiter ->
        s[h].parcel = s[h].value; s[h].entry = NoEntry; s[h].value = 0; s[h].drains = 0 }
    fi
}

inline opening(h) {
    if
    /* Any active silo may be asked to open the shard. An earlier page must not count as delivered, because it may come back in this opening. */
    :: s[h].isRestored && s[h].status == Active && s[h].claim == NoClaim && (Claims == 0 || twins > 0) &&
            s[h].shard == Closed && (!IsServed || moves > 0);
        twins = twins - (Claims > 0);
        moves = moves - IsServed;
        s[h].page = 0;
        beginRound(h)
    :: d_step { s[h].claim == Asking && s[h].toAsk == 0 -> s[h].claim = Taking }
    :: d_step { s[h].claim == Taking && s[h].holders == 0 ->
        s[h].claim = NoClaim;
        s[h].shard = Open;
        s[h].drains = 0;
        if
        :: s[h].isWhole
        :: else -> s[h].isLost = (IsComplete(h) && Has(LossByShard) -> (s[h].seal & WasLost) != 0 : KnowsLoss(h))
        fi;
        shardWasLost = shardWasLost && (s[h].isLost || s[h].status == Dead || crashes != CRASHES || cuts != CUTS);
        s[h].isWhole = 1;
        s[h].seal = 0;
        if
        :: s[h].parcel != Nothing -> s[h].entry = Row; s[h].value = s[h].parcel; s[h].parcel = Nothing
        :: else
        fi }
    :: d_step { s[h].claim != NoClaim && moves > 0 -> moves--; endClaim(h) }
    :: d_step { s[h].claim != NoClaim && (s[h].status == ShuttingDown || Claims > 1) -> endClaim(h) }
    fi
}

inline membership(h) {
    if
    :: d_step { s[h].runs && s[h].view != Table && (s[h].status != Dead || Has(Fence)) ->
        s[h].view = Table;
        if
        :: s[h].status == Dead -> vanish(h)
        :: else
        fi }

    :: d_step { s[h].status == Absent -> s[h].runs = 1; s[h].status = Active; s[h].view = Table }

    /* A stop that runs out of time is a crash. */
    :: d_step { s[h].runs && s[h].status == Active && stops > 0 -> stops--; s[h].status = ShuttingDown; s[h].view = Table }
    :: d_step { s[h].runs && s[h].status == ShuttingDown && s[h].claim == NoClaim && !s[h].isStarting && (!Holds(h) || !Has(GoodbyeWhenEmpty)) ->
        s[h].saidGoodbye = 1; vanish(h) }
    :: d_step { IsMember(h) && crashes > 0 -> crashes--; vanish(h) }
    :: d_step { !s[h].runs && IsHost(s[h].status) -> s[h].status = Dead }
    :: d_step { IsMember(h) && cuts > 0 -> cuts--; lose(h); s[h].status = Dead }
    fi
}

inline snapshots(h) {
    if
    /* A stopping silo that sees no active one stores what it holds. */
    :: d_step { IsMember(h) && !SeesActive(h) && s[h].claim == NoClaim && !s[h].isStarting && !s[h].isStoring && Holds(h) ->
        s[h].isStoring = 1;
        close(h) }
    :: d_step { s[h].isStoring && IsMember(h) && s[h].entry == NoEntry && Holds(h) ->
        sealShard(h);
        if
        :: Has(Snapshot) -> storedRow = (s[h].parcel == Nothing -> storedRow : s[h].parcel); storedSeal = storedSeal | s[h].seal
        :: else
        fi;
        s[h].parcel = Nothing; s[h].seal = 0 }

    /* A new silo that finds a running host takes nothing, and waits for nobody. */
    :: d_step { s[h].runs && Sees(h, h) == Active && !s[h].isRestored && (HasRestored(h, 0) || HasRestored(h, 1) || HasRestored(h, 2)) ->
        s[h].isRestored = 1 }

    /* Otherwise it takes the snapshots once no host can write one. */
    :: d_step { s[h].runs && Sees(h, h) == Active && !s[h].isRestored &&
            (!MayStore(h, 0) && !MayStore(h, 1) && !MayStore(h, 2) || !Has(WaitForSnapshot)) ->
        s[h].isRestored = 1;
        s[h].parcel = storedRow; s[h].seal = storedSeal;
        storedRow = Nothing; storedSeal = 0 }
    fi
}

inline network() {
    if
    :: d_step { requestFrom != Nobody ->
        if
        :: Listens(requestTo, requestFrom) && requestTakes -> close(requestTo); acknowledge(requestTo, requestAcknowledges)
        :: else
        fi;
        requestFrom = Nobody; requestTo = 0; requestTakes = 0; requestAcknowledges = 0 }
    :: d_step { answerTo != Nobody ->
        if
        :: s[answerTo].runs && !Has(OpeningId) -> s[answerTo].parcel = answerValue
        :: else
        fi;
        answerTo = Nobody; answerValue = 0 }
    fi
}

init {
    byte i;
    d_step {
        for (i : 0 .. N - 1) {
            s[i].parcel = Nothing;
            s[i].runs = i < 2 || !JOINS;
            s[i].isRestored = s[i].runs;
            s[i].status = (s[i].runs -> Active : Absent)
        }
        for (i : 0 .. N - 1) {
            s[i].view = (s[i].runs -> Table : 0)
        }
        i = 0
    }

    do
    :: atomic { between(0, 1) } :: atomic { between(0, 2) }
    :: atomic { between(1, 0) } :: atomic { between(1, 2) }
    :: atomic { between(2, 0) } :: atomic { between(2, 1) }
    :: atomic { calls(0) } :: atomic { calls(1) } :: atomic { calls(2) }
    :: atomic { opening(0) } :: atomic { opening(1) } :: atomic { opening(2) }
    :: atomic { membership(0) } :: atomic { membership(1) } :: atomic { membership(2) }
    :: atomic { snapshots(0) } :: atomic { snapshots(1) } :: atomic { snapshots(2) }
    :: atomic { network() }
    :: timeout -> break
    od;

    assert(s[0].status != ShuttingDown && s[1].status != ShuttingDown && s[2].status != ShuttingDown);
    assert(Answers(0) + Answers(1) + Answers(2) <= 1);
    assert(IsServed || s[0].status != Active && s[1].status != Active && s[2].status != Active);
    assert(s[0].parcel == Nothing && s[1].parcel == Nothing && s[2].parcel == Nothing)
}
