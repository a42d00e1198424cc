package io.assent.participant.internal.state;

import io.assent.participant.internal.context.IncomingCall;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks the branches known to one {@link ContextState}: this service's own, and those reported in the responses to its
 * calls. The service lists these branches in the headers of further calls, and in its response or its commit request.
 *
 * <p>A branch is <i>live</i> while it is open in one instance of its service, and a random token then identifies it.
 * All maps of branches have the participant ID as their key. This class is thread-safe.
 */
final class ContextBranches {

    /** The branches that responses have reported. An initiator adds its own here, just before the commit. */
    private final SeenBranches reported = new SeenBranches();

    /** This service's branches that the response to the current request must list. */
    private final Map<String, BranchMember> own = new TreeMap<>();

    /** The reported live branches, by the host whose response listed them. */
    private final Map<String, Map<String, LiveMember>> liveByHost = new TreeMap<>();

    /** The participants in whose branch a local transaction is running. */
    private final Set<String> working = new TreeSet<>();

    /**
     * Records the branches that one response has reported, or those in which the initiator itself has worked.
     *
     * @return the reason why the transaction must now abort, or empty if it can still commit
     */
    synchronized Optional<AbortReason> addReported(List<BranchMember> members) {
        Optional<AbortReason> firstReason = Optional.empty();
        for (BranchMember member : members) {
            Optional<String> conflict = reported.add(member);
            if (conflict.isPresent() && firstReason.isEmpty()) {
                AbortReason.Code code =
                        member.member().vote() == Vote.NO ? AbortReason.Code.VOTE_NO : AbortReason.Code.BRANCH_MISMATCH;
                firstReason = Optional.of(new AbortReason(code, member.participant(), conflict.get()));
            }
        }
        return firstReason;
    }

    /** Records the live branches among the members that a response from the given host has listed. */
    synchronized void addLive(String host, List<BranchMember> members) {
        putLive(liveByHost.computeIfAbsent(host, h -> new TreeMap<>()), members);
    }

    /** Returns the live branches that the caller has named and those that are known here, one per participant. */
    synchronized List<LiveMember> live(List<LiveMember> ofCaller) {
        Map<String, LiveMember> live = new TreeMap<>();
        ofCaller.forEach(branch -> live.put(branch.participant(), branch));
        putLive(live, all());
        return List.copyOf(live.values());
    }

    /** Adds the members that have a token, which only a live branch has. */
    private static void putLive(Map<String, LiveMember> live, List<BranchMember> members) {
        for (BranchMember member : members) {
            String token = member.member().token();
            if (token != null) {
                live.put(
                        member.participant(),
                        new LiveMember(
                                member.participant(), token, member.member().endpoint(), member.address()));
            }
        }
    }

    synchronized List<LiveMember> liveAt(String host) {
        return List.copyOf(liveByHost.getOrDefault(host, Map.of()).values());
    }

    synchronized void addOwn(BranchMember member) {
        own.put(member.participant(), member);
    }

    /** Returns the branches whose uncommitted changes the response to the given call may depend on. */
    synchronized List<Member> withChanges(IncomingCall call) {
        List<Member> ownMembers =
                own.values().stream().map(BranchMember::member).toList();
        List<Member> reportedMembers =
                reported.all().stream().map(BranchMember::member).toList();
        int reportCount = reported.all().stream().mapToInt(BranchMember::seen).sum();
        return call.branchesWithChanges(ownMembers, reportedMembers, reportCount);
    }

    synchronized List<BranchMember> own() {
        return List.copyOf(own.values());
    }

    /** Returns this service's own branches and those reported in responses, one per participant. */
    synchronized List<BranchMember> all() {
        SeenBranches all = new SeenBranches();
        own.values().forEach(all::add);
        reported.all().forEach(all::add);
        return all.all();
    }

    Optional<String> firstParticipant() {
        return all().stream().findFirst().map(BranchMember::participant);
    }

    /** Returns the members to send with the commit request. */
    synchronized List<Member> forCommit() {
        return reported.forCommit();
    }

    synchronized void workBegan(String participant) {
        working.add(participant);
    }

    synchronized void workEnded(String participant) {
        working.remove(participant);
    }

    /**
     * Returns the participants whose branch cannot continue until a call made now has completed. These are the
     * participants in whose branch a local transaction is running here, and those that the caller has named as waiting.
     */
    synchronized Set<String> waiting(Set<String> ofCaller) {
        Set<String> all = new TreeSet<>(working);
        all.addAll(ofCaller);
        return all;
    }
}
