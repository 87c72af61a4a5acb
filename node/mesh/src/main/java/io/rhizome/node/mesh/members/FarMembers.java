// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.records.RecordKey;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The members of other leaves that a leaf has fetched, because gossip does not tell it of them. An
 * operation that may need one calls a {@code find} method first. The membership then includes the
 * answer for as long as it is used.
 *
 * <p>The results never fail. They are complete at once on a node that is no leaf, and if no
 * directory is in reach. Thread-safe; does not block.
 */
public final class FarMembers {
  private static final long SECOND = 1_000_000_000L;
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  /** Clients choose the names of models, so both the answers and the open questions are bounded. */
  static final int MAX_ANSWERS = 256;

  private static final int MAX_RUNNING = 16;

  /** The pauses between questions that find nothing. A model may have been pushed just now. */
  private static final Backoff EMPTY_PAUSE_NANOS = new Backoff(2 * SECOND, 60 * SECOND);

  private final Supplier<MembershipView> gossiped;
  private final LongSupplier nanoClock;
  private final Map<Question, Answer> answers = new LinkedHashMap<>(16, 0.75f, true);
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile @Nullable Directory directory;
  private volatile Fetched fetched = new Fetched(0, Collections.emptySortedMap(), false);
  private volatile Followed followed = new Followed(-1, Map.of());

  /**
   * The subjects of questions, with the seconds for which an answer is fresh, and is kept unused.
   */
  public enum Subject {
    /** A few holders of one model. */
    MODEL(30, 600),
    /** A holder of each model that only other leaves have. */
    CATALOGUE(120, 600),
    NODE(30, 600),
    /** All members, for an operator. */
    ALL(10, 60);

    private final long freshNanos;
    private final long keptNanos;

    Subject(int freshSeconds, int keptSeconds) {
      freshNanos = freshSeconds * SECOND;
      keptNanos = keptSeconds * SECOND;
    }
  }

  /**
   * A question to the directory.
   *
   * @param name the model's name or the node's id; empty for the other subjects
   * @param version the model's version; 0 for any
   */
  public record Question(Subject subject, String name, long version) {}

  /** The nodes that know all members. No method blocks. */
  public interface Directory {
    /** True if this node is at a leaf. */
    boolean isLeaf();

    /** True if this node is at a leaf, and the other node at another. */
    boolean isFar(NodeId node);

    /** Returns the far members that answer a question, each with the models that matter to it. */
    CompletableFuture<List<Member>> ask(Question question);

    /** True if an answer or a download has come from a node just now. */
    boolean isInUse(NodeId node);
  }

  /**
   * All answers together.
   *
   * @param version grows with each change
   * @param complete true if they include every member that the directory has seen
   */
  public record Fetched(long version, SortedMap<NodeId, Member> members, boolean complete) {}

  /** The models of the members that gossip follows, at one version of its view. */
  private record Followed(long version, Map<String, List<Copy>> byName) {}

  private record Copy(Member holder, Residency held) {}

  private static final class Answer {
    List<Member> members = List.of();
    CompletableFuture<Void> running = DONE;
    long freshUntilNanos;
    long usedNanos;
    long emptyPauseNanos;

    /** False before the first answer, and after a question has failed. */
    boolean isCurrent;

    Answer(long nowNanos) {
      freshUntilNanos = nowNanos;
    }

    boolean hasUsable() {
      return members.stream().anyMatch(member -> member.status().usable());
    }
  }

  public FarMembers(Supplier<MembershipView> gossiped, LongSupplier nanoClock) {
    this.gossiped = gossiped;
    this.nanoClock = nanoClock;
  }

  /** Returns the far members of a node that never has any. */
  public static FarMembers none() {
    return new FarMembers(
        () -> {
          throw new IllegalStateException("no directory is attached");
        },
        () -> 0);
  }

  /** Sets the directory. Until then, no member is far. */
  public void attach(Directory source) {
    directory = source;
  }

  /** Registers a listener for changes of {@link #fetched}. It must not block. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  public Fetched fetched() {
    return fetched;
  }

  /** True if this node knows nothing of a node now, so that it must not take it for absent. */
  public boolean isUnknown(NodeId node) {
    return isUnfollowed(node) && !fetched.members().containsKey(node);
  }

  /** True if lists of the mesh's nodes omit a node. A few fetched members would distort them. */
  public boolean isUnlisted(NodeId node) {
    return isUnfollowed(node) && !fetched.complete();
  }

  /** True if gossip tells this node nothing of a node. A fetched one may show only some models. */
  public boolean isUnfollowed(NodeId node) {
    Directory source = directory;
    return source != null && source.isFar(node) && !gossiped.get().members().containsKey(node);
  }

  /** True if this node is at a leaf, so that a {@code find} method may have to wait. */
  public boolean mayExist() {
    Directory source = directory;
    return source != null && source.isLeaf();
  }

  /**
   * Finds holders of a model that no followed member serves. Does not wait if one stores it, since
   * its manifest and files can come from there.
   *
   * @param version the version counter; 0 for any
   */
  public CompletableFuture<Void> findModel(String model, long version) {
    return findModel(model, version, member -> true, true);
  }

  /**
   * Finds holders for a request, unless a followed member may serve it.
   *
   * @param allowed tests whether policy lets a member run the request
   * @param storedSuffices true if the caller need not wait while an allowed member stores the model
   */
  public CompletableFuture<Void> findModel(
      String model, long version, Predicate<Member> allowed, boolean storedSuffices) {
    if (!mayExist() || model.isEmpty() || model.length() > RecordKey.MAX_MODEL_BYTES) {
      return DONE;
    }
    boolean stored = false;
    for (Copy copy : followedModels().getOrDefault(model, List.of())) {
      if ((version == 0 || copy.held().version() == version) && allowed.test(copy.holder())) {
        if (copy.held().state().isServed()) {
          return DONE;
        }
        stored = true;
      }
    }
    CompletableFuture<Void> found = find(new Question(Subject.MODEL, model, version));
    return stored && storedSuffices ? DONE : found;
  }

  /**
   * True if a model may have holders that {@link #findModel} has not found, because the directory
   * has not answered. False if an allowed member that gossip follows serves it.
   */
  public boolean mayHaveUnknownHolders(String model, long version, Predicate<Member> allowed) {
    if (!mayExist()
        || followedModels().getOrDefault(model, List.of()).stream()
            .anyMatch(copy ->
                copy.held().version() == version
                    && copy.held().state().isServed()
                    && allowed.test(copy.holder()))) {
      return false;
    }
    synchronized (this) {
      Answer answer = answers.get(new Question(Subject.MODEL, model, version));
      return answer == null || !answer.isCurrent;
    }
  }

  /** Finds a holder of each model that only other leaves have, for a list of models. */
  public CompletableFuture<Void> findModels() {
    return find(new Question(Subject.CATALOGUE, "", 0));
  }

  public CompletableFuture<Void> findNode(NodeId node) {
    return isUnfollowed(node) ? find(new Question(Subject.NODE, node.toString(), 0)) : DONE;
  }

  /** Finds all members. The answer grows with the fleet, so only an operator may cause this. */
  public CompletableFuture<Void> findAll() {
    return find(new Question(Subject.ALL, "", 0));
  }

  private Map<String, List<Copy>> followedModels() {
    MembershipView view = gossiped.get();
    Followed known = followed;
    if (known.version() != view.version()) {
      known =
          new Followed(
              view.version(),
              view.members().values().stream()
                  .filter(member -> member.status().usable())
                  .flatMap(member ->
                      member.state().models().stream().map(held -> new Copy(member, held)))
                  .collect(Collectors.groupingBy(copy -> copy.held().model())));
      followed = known;
    }
    return known.byName();
  }

  /** Asks unless the answer is fresh. An answer that is in use is renewed without waiting. */
  private CompletableFuture<Void> find(Question question) {
    Directory source = directory;
    if (source == null || !source.isLeaf()) {
      return DONE;
    }
    CompletableFuture<Void> asked = new CompletableFuture<>();
    Answer answer;
    boolean due;
    CompletableFuture<Void> result;
    synchronized (this) {
      long now = nanoClock.getAsLong();
      answer = answers.computeIfAbsent(question, first -> new Answer(now));
      answer.usedNanos = now;
      long overdueNanos = now - answer.freshUntilNanos;
      due = overdueNanos >= 0 && answer.running.isDone() && countRunning() < MAX_RUNNING;
      if (due) {
        answer.running = asked;
      }
      boolean usable = answer.hasUsable() && overdueNanos < question.subject().freshNanos;
      result = usable ? DONE : answer.running;
      if (answers.size() > MAX_ANSWERS) {
        dropOne();
      }
    }
    if (due) {
      var _ =
          source
              .ask(question)
              .whenComplete((members, failure) -> {
                try {
                  onAnswer(question, answer, members);
                } finally {
                  asked.complete(null);
                }
              });
    }
    return result;
  }

  private long countRunning() {
    return answers.values().stream().filter(answer -> !answer.running.isDone()).count();
  }

  /**
   * Drops the least recently used answer, an empty one if possible, so that typos displace no
   * holder.
   */
  private void dropOne() {
    answers.remove(
        answers.entrySet().stream()
            .min(
                Comparator.comparing(
                    entry -> entry.getValue().hasUsable() || !entry.getValue().running.isDone()))
            .orElseThrow()
            .getKey());
  }

  /** Takes the members of an answer. After a failure they are null, and the earlier ones stay. */
  private void onAnswer(Question question, Answer answer, @Nullable List<Member> members) {
    synchronized (this) {
      answer.isCurrent = members != null;
      if (members != null) {
        answer.members = members;
      }
      boolean found =
          members != null && (answer.hasUsable() || question.subject() == Subject.CATALOGUE);
      answer.emptyPauseNanos = found ? 0 : EMPTY_PAUSE_NANOS.next(answer.emptyPauseNanos);
      answer.freshUntilNanos =
          nanoClock.getAsLong() + (found ? question.subject().freshNanos : answer.emptyPauseNanos);
    }
    publish();
  }

  /** Notes that a member could not be reached, so that the next use asks again. */
  public synchronized void doubt(NodeId node) {
    answers
        .values()
        .forEach(answer -> {
          if (answer.members.stream().anyMatch(member -> member.id().equals(node))) {
            answer.freshUntilNanos = Math.min(answer.freshUntilNanos, nanoClock.getAsLong());
          }
        });
  }

  /** Forgets the answers that nobody uses. Call it every few seconds. */
  public void expire() {
    Directory source = directory;
    synchronized (this) {
      if (source == null || answers.isEmpty()) {
        return;
      }
      long now = nanoClock.getAsLong();
      answers
          .entrySet()
          .removeIf(entry ->
              now - entry.getValue().usedNanos >= entry.getKey().subject().keptNanos
                  && (entry.getKey().subject() == Subject.ALL
                      || entry.getValue().members.stream()
                          .map(Member::id)
                          .noneMatch(source::isInUse)));
    }
    publish();
  }

  private void publish() {
    synchronized (this) {
      SortedMap<NodeId, Member> members = new TreeMap<>();
      answers.values().stream()
          .sorted(Comparator.comparingLong(answer -> answer.usedNanos))
          .forEach(answer ->
              answer.members.forEach(
                  member -> members.merge(member.id(), member, FarMembers::combine)));
      boolean complete =
          answers.entrySet().stream()
              .anyMatch(entry ->
                  entry.getKey().subject() == Subject.ALL && !entry.getValue().members.isEmpty());
      if (members.equals(fetched.members()) && complete == fetched.complete()) {
        return;
      }
      fetched =
          new Fetched(fetched.version() + 1, Collections.unmodifiableSortedMap(members), complete);
    }
    listeners.forEach(Runnable::run);
  }

  /** The later answer holds, and keeps the models that only the earlier one was about. */
  private static Member combine(Member earlier, Member later) {
    SortedSet<Residency> models =
        new TreeSet<>(Comparator.comparing(Residency::model).thenComparingLong(Residency::version));
    models.addAll(later.state().models());
    models.addAll(earlier.state().models());
    NodeState state = later.state();
    return later.withState(
        new NodeState(state.mesh(), state.api(), state.labels(), List.copyOf(models)));
  }
}
