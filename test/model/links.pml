/*
 * Model D: what must be shown about internode links before the old CA is retired. README.md explains it.
 *
 * Nodes 0 and 1 are in one data centre, node 2 in another. All trust the new CA where they accept: model B shows that. But the
 * context with which a node dials may have missed the reload, and no neighbour can see that. An open link hides it, because it keeps
 * the certificates of its handshake. Any link may break at any time, and is then dialled again.
 *
 * Safe means: once there is no way back, each node can dial each other one; a sweep never leaves a node that cannot dial; and no
 * intruder stays connected after a sweep and the retire.
 */

/* gates */
#define EACH_NODE    1 /* every node must redial, not a sample */
#define OWN_DIAL     2 /* only a link that the node dialled itself counts */
#define ENCRYPTED    3 /* a link that internode_encryption leaves in plaintext does not count */
#define AFTER_LEAVES 4 /* only a link to a peer that shows a leaf of the new CA counts */
#define RETIRE_FIRST 5 /* a sweep follows the retire, and so the redials */
#define GATE(g) (without != g)

#define NODES 3
bool stale[NODES];     /* it dials with a context that lacks the new CA */
bool leafN[NODES];     /* it shows a leaf of the new CA */
bool redialled[NODES];
bool open[NODES * NODES];
bool dc_only;          /* internode_encryption is dc */
bool retired, swept;
bool intruder;         /* a connection made with the leaked key is open */
byte without, goal;

#define link(i, j)      open[i * NODES + j]
#define encrypted(i, j) (!dc_only || (i == 2) != (j == 2))
#define can_dial(i, j)  (!encrypted(i, j) || !leafN[j] || !stale[i])
#define all_leaves      (leafN[0] && leafN[1] && leafN[2])
#define all_redialled   (redialled[0] && redialled[1] && redialled[2])
#define PAIRS(E) :: E(0, 1) :: E(0, 2) :: E(1, 0) :: E(1, 2) :: E(2, 0) :: E(2, 1)
#define EACH(E)  :: E(0) :: E(1) :: E(2)
#define mute(i, j, k) (!can_dial(i, j) || !can_dial(i, k))
#define some_mute (mute(0, 1, 2) || mute(1, 0, 2) || mute(2, 0, 1))

inline check() {
	if
	:: retired && some_mute -> printf("@ OUTAGE - | a node cannot dial a peer, and there is no way back\n"); assert(false)
	:: swept && some_mute -> printf("@ OUTAGE - | the sweep has closed all links of a node that cannot dial\n"); assert(false)
	:: swept && retired && intruder -> printf("@ OUTAGE - | an intruder is connected after the emergency\n"); assert(false)
	:: else
	fi
}

inline miss(i) { d_step { !leafN[0] && !leafN[1] && !leafN[2] && !redialled[0] && !redialled[1] && !redialled[2] && !stale[i] ->
	stale[i] = true; printf("@ miss %d | the context with which node %d dials misses the reload\n", i, i) } }
inline heal(i) { d_step { stale[i] -> stale[i] = false; printf("@ heal %d | node %d loads its stores for dialling\n", i, i) } }
inline reissue(i) { d_step { !leafN[i] -> leafN[i] = true; printf("@ leaf %d | node %d shows a leaf of the new CA\n", i, i) } }
inline close(i, j) { d_step { link(i, j) -> link(i, j) = false; printf("@ close %d | the link from %d to %d ends\n", i, i, j) } }

/* Each new link may be the one that the agent forced. */
inline dial(i, j) { d_step { !link(i, j) && can_dial(i, j) ->
	link(i, j) = true; printf("@ dial %d | node %d dials node %d\n", i, i, j);
	if
	:: (encrypted(i, j) || !GATE(ENCRYPTED)) && (all_leaves || !GATE(AFTER_LEAVES)) ->
		redialled[i] = true;
		redialled[j] = redialled[j] || !GATE(OWN_DIAL)
	:: else
	fi } }

active proctype system() {
	c_code { now.without = getenv("WITHOUT") ? atoi(getenv("WITHOUT")) : 0; now.goal = getenv("GOAL") ? atoi(getenv("GOAL")) : 0; };
	if
	:: dc_only = true
	:: skip
	fi;
	d_step { link(0, 1) = true; link(0, 2) = true; link(1, 0) = true; link(1, 2) = true; link(2, 0) = true; link(2, 1) = true }
	do
	EACH(miss) EACH(heal) EACH(reissue) PAIRS(close) PAIRS(dial)
	:: d_step { !retired && !intruder -> intruder = true; printf("@ intrude - | an intruder connects with the leaked key\n") }
	:: d_step { !swept && all_leaves && (retired || !GATE(RETIRE_FIRST)) ->
		swept = true; intruder = false; printf("@ sweep - | an emergency closes all old links\n"); check(); assert(goal != 2) }
	:: d_step { !retired && all_leaves && (all_redialled || !GATE(EACH_NODE) && redialled[0]) ->
		retired = true; printf("@ retire - | the old CA is retired\n"); check(); assert(goal != 1) }
	od
}
