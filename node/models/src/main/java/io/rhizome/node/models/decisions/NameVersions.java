// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import io.rhizome.node.models.decisions.Copies.Copy;
import io.rhizome.node.models.decisions.VersionEntry.Mark;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which version the name of each stored model stands for. Only an operator's act moves a
 * name. Copies may delay that, but their loss or gain neither causes nor reverses a move.
 *
 * <p>A push passes three entries of the {@link DecisionRegister}, and never goes back:
 *
 * <pre>
 * PUSH          waits until the version has more than half as many copies as the old one had
 * VERSION       waits at a site that serves the old version, until it has the new one
 * SITE_VERSION  answers the requests that enter at this site
 * </pre>
 *
 * <p>Other acts write {@code VERSION} directly. A name from before this register gets the version
 * that was current, as an entry that any act replaces.
 *
 * <p>Thread-safe; does no IO. The methods that requests use take no lock.
 */
public final class NameVersions {
  /** The time for gossip to show the holder of a version that a peer has announced. */
  static final long GOSSIP_NANOS = 5_000_000_000L;

  /** The time for gossip to show the unloads that one command made on other nodes. */
  static final long UNLOAD_NANOS = 30_000_000_000L;

  /** The time for which a site that keeps an old version waits for its last holder to restart. */
  static final long RESTART_NANOS = 120_000_000_000L;

  private static final String OUT_OF_SERVICE = "OUT";

  /** The end of a service that goes on. It is later than any step. */
  private static final long IN_SERVICE = Long.MAX_VALUE;

  private final DecisionRegister register;
  private final Supplier<Map<String, Copies>> copies;
  private final LongSupplier nanoClock;
  private final Map<String, Answering> answering = new ConcurrentHashMap<>();

  /** The times since which names wait for gossip. */
  private final Map<String, Long> unseen = new HashMap<>();

  /**
   * The names whose old version this site keeps, each with the time since its last copy is gone.
   */
  private final Map<String, OptionalLong> kept = new HashMap<>();

  /** The versions that this node has stopped serving lately. */
  private final Map<VersionKey, Unload> unloads = new HashMap<>();

  private volatile VectorCheck vectors = (model, one, other) -> false;

  private volatile Function<String, Map<String, List<Long>>> aliases = model -> Map.of();

  /** Compares two versions of a model by what is known already. Does not block. */
  public interface VectorCheck {
    boolean mayDiffer(String model, long one, long other);
  }

  /** A name that keeps its version after a load, because it would get other vectors. */
  public record KeptName(String name, long version, boolean isAlias) {}

  /** The copies that an operator's unload ends. */
  public enum Reach {
    THIS_NODE,
    PRESENT_NODES,
    /** The version is out of service even if absent nodes still have it. */
    ALL_NODES
  }

  /** The version that requests get, and whether any node, present or not, has another. */
  private record Answering(long version, boolean hasRivals) {}

  /** The versions that an unload names, and the copies that it leaves. */
  private record Unloading(Set<Long> versions, Copies left) {
    boolean takesOut(long version) {
      return versions.contains(version) && !left.has(version, Copy::isInService);
    }

    /** Returns the version that takes over; 0 if none is served. */
    long successor() {
      return Objects.requireNonNullElse(left.versions(Copy::answers).floor(Long.MAX_VALUE), 0L);
    }
  }

  /** An unload, and the decision that held at its time. */
  private record Unload(boolean byHand, VersionEntry under, long endNanos) {}

  /**
   * Creates the state machine.
   *
   * @param copies returns the copies by model; a name that only engines have has none
   */
  public NameVersions(
      DecisionRegister register, Supplier<Map<String, Copies>> copies, LongSupplier nanoClock) {
    this.register = register;
    this.copies = copies;
    this.nanoClock = nanoClock;
  }

  /** Returns a state machine that knows of no copies. */
  public static NameVersions none() {
    return new NameVersions(new DecisionRegister(List.of(), change -> {}), Map::of, () -> 0);
  }

  /** Sets the check for moves after a load or an unload, which can no longer be refused. */
  public void checkVectorsBy(VectorCheck check) {
    vectors = check;
  }

  /** Sets the source of a model's aliases, each with the versions among which it chooses. */
  public void findAliasesBy(Function<String, Map<String, List<Long>>> source) {
    aliases = source;
  }

  /** True if a node, present or not, has another version than the {@link #used} one. */
  public boolean hasRivals(String model) {
    Answering known = answering.get(model);
    return known != null && known.hasRivals();
  }

  /** Returns the version for requests that enter here and name none; 0 if there is no decision. */
  public long used(String model) {
    Answering known = answering.get(model);
    return known != null ? known.version() : siteVersion(model);
  }

  /** Returns the version that the mesh has switched to; 0 if there is no decision. */
  public long decided(String model) {
    return entry(Decision.Kind.VERSION, model).version();
  }

  /** True if this site has not followed the mesh to a version that is in service. */
  public boolean isSiteBehind(String model) {
    VersionEntry mesh = entry(Decision.Kind.VERSION, model);
    return mesh.version() != 0
        && mesh.mark() != Mark.WITHDRAWN
        && siteVersion(model) != mesh.version();
  }

  /**
   * Returns the names whose version no present node has, although one has another version. An
   * unloaded version counts if only other vectors keep the name from a served one.
   *
   * @param seesAll false at a leaf, where a version without known copies may be at another leaf
   */
  public List<String> withoutHolder(boolean seesAll) {
    return copies.get().entrySet().stream()
        .filter(each -> lacksHolder(each.getKey(), each.getValue(), seesAll))
        .map(Map.Entry::getKey)
        .toList();
  }

  private boolean lacksHolder(String model, Copies held, boolean seesAll) {
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    long version = current.version();
    if (current.mark() == Mark.WITHDRAWN) {
      NavigableSet<Long> served = held.versions(Copy::answers);
      return !served.isEmpty()
          && !served.contains(version)
          && vectors.mayDiffer(model, version, served.last());
    }
    Set<Long> present = held.versions(Copy::present);
    return version != 0
        && version == used(model)
        && !present.isEmpty()
        && !present.contains(version)
        && (held.has(version, Copy::isInService)
            || (seesAll && !held.versions(Copy::answers).isEmpty()));
  }

  /** Returns the pushed version that waits for copies; 0 if there is none. */
  public long waiting(String model) {
    return waitingPush(model).version();
  }

  /**
   * Returns the copies of the old version. The {@link #waiting} one needs more than half as many.
   */
  public long replacedCopies(String model) {
    return waitingPush(model).oldCopies();
  }

  /**
   * Chooses among the versions that a {@code Model} document lists: the name's version, or else the
   * nearest that no operator has taken out of service, an older one first. If all are out of
   * service, it stays with the last. Copies do not count.
   *
   * @param version that of {@link #used} or {@link #decided}
   */
  public long among(String model, long version, Collection<Long> listed) {
    return among(model, version, listed, each -> serviceEnd(model, each));
  }

  private long among(
      String model, long version, Collection<Long> listed, LongUnaryOperator serviceEnd) {
    if (listed.contains(version)) {
      return version;
    }
    NavigableSet<Long> choices = new TreeSet<>(listed);
    long newest = latest(model).era();
    LongUnaryOperator rank = each -> each > newest ? -1 : serviceEnd.applyAsLong(each);
    long best = choices.stream().mapToLong(rank::applyAsLong).max().orElseThrow();
    choices.removeIf(each -> rank.applyAsLong(each) < best);
    return Objects.requireNonNullElse(choices.floor(version), choices.first());
  }

  /** Returns the step at which a version left service, or {@link #IN_SERVICE}. */
  private long serviceEnd(String model, long version) {
    Decision last = register.get(Decision.Kind.SERVICE, model + "/" + version);
    return last != null && last.value().equals(OUT_OF_SERVICE)
        ? Math.min(last.step(), IN_SERVICE - 1)
        : IN_SERVICE;
  }

  /** Returns a step after those of all versions of a model, which orders their unloads. */
  private long nextServiceStep(String model) {
    return 1
        + register.all().stream()
            .filter(each -> each.key().kind() == Decision.Kind.SERVICE)
            .filter(each -> each.key().model().equals(model) && each.step() < IN_SERVICE - 1)
            .mapToLong(Decision::step)
            .max()
            .orElse(0);
  }

  /** Returns true if the version was in service. */
  private boolean takeOut(String model, long version, long step) {
    Decision.Key key = new Decision.Key(Decision.Kind.SERVICE, model + "/" + version);
    return serviceEnd(model, version) == IN_SERVICE
        && register.merge(new Decision(key, 0, step, OUT_OF_SERVICE));
  }

  private void putInService(String model, long version) {
    if (serviceEnd(model, version) != IN_SERVICE) {
      register.decide(Decision.Kind.SERVICE, model + "/" + version, "IN");
    }
  }

  /** Returns the version that a rollout last gave all of this site's requests; 0 for none. */
  public long rolledOut(String model) {
    return entry(Decision.Kind.SITE_ROLLOUT, model).version();
  }

  /** Sets {@link #rolledOut}. */
  public synchronized void setRolledOut(String model, long version) {
    VersionEntry last = entry(Decision.Kind.SITE_ROLLOUT, model);
    if (last.version() != version) {
      write(Decision.Kind.SITE_ROLLOUT, model, last.next(version, Mark.PLAIN, 0));
    }
  }

  /** Takes a version that was pushed to this node, or came by a bundle. It is served already. */
  public synchronized void onPushed(String model, long version) {
    Copies held = copiesOf(model);
    adopt(model, held.where(copy -> copy.version() != version));
    if (findSpoiledAlias(model, version, decided(model)).isEmpty()) {
      putInService(model, version);
    }
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    VersionEntry waiting = waitingPush(model);
    long oldCopies = held.where(Copy::present).count(current.version());
    if (current.version() == 0 || isOutOfService(current, held) || isLost(current, held)) {
      decide(model, version, Mark.PLAIN);
    } else if (version == waiting.version()) {
      lowerOldCopies(model, oldCopies);
    } else if (version > current.version()
        && (version > waiting.version() || isLost(waiting, held))) {
      write(Decision.Kind.PUSH, model, latest(model).next(version, Mark.PLAIN, oldCopies));
    }
    settle(model, held, false);
  }

  /** Gives a name to a version now. Neither the mesh nor a site in reach waits for copies. */
  public synchronized void switchAtOnce(String model, long version) {
    decide(model, version, Mark.AT_ONCE);
    settle(model, copiesOf(model), false);
  }

  /** Like {@link #switchAtOnce}, for a bundle. It may be late, so it never moves a name back. */
  public synchronized void switchForward(String model, long version) {
    if (decided(model) != 0 && version >= Math.max(decided(model), waiting(model))) {
      switchAtOnce(model, version);
    }
  }

  /**
   * Takes an operator's load. It moves only a name whose version is out of service. If it would
   * give an alias other vectors, it changes nothing.
   *
   * @return the alias or name that stays only because this version may give other vectors
   */
  public synchronized Optional<KeptName> onLoaded(String model, long version) {
    Copies held = copiesOf(model);
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    boolean vacant = isOutOfService(current, held);
    boolean spoils =
        vacant
            && version != current.version()
            && !isLost(current, held)
            && vectors.mayDiffer(model, current.version(), version);
    boolean moves = vacant && !spoils;
    Optional<KeptName> alias =
        findSpoiledAlias(model, version, moves ? version : current.version());
    if (alias.isPresent()) {
      return alias;
    }
    putInService(model, version);
    if (moves) {
      decide(model, version, Mark.PLAIN);
    }
    settle(model, held, false);
    return spoils ? Optional.of(new KeptName(model, current.version(), false)) : Optional.empty();
  }

  /**
   * Finds an alias that may get other vectors if a version returns to service.
   *
   * @param next the version that the model's own name then has
   */
  private Optional<KeptName> findSpoiledAlias(String model, long returning, long next) {
    LongUnaryOperator serviceEnd = each -> each == returning ? IN_SERVICE : serviceEnd(model, each);
    for (Map.Entry<String, List<Long>> alias : aliases.apply(model).entrySet()) {
      long before = among(model, decided(model), alias.getValue());
      long after = among(model, next, alias.getValue(), serviceEnd);
      if (after != before
          && copiesOf(model).has(before, copy -> true)
          && vectors.mayDiffer(model, before, after)) {
        return Optional.of(new KeptName(alias.getKey(), before, true));
      }
    }
    return Optional.empty();
  }

  /** Returns the version to which {@link #onUnloading} would move a name; 0 for none. */
  public synchronized long successor(String model, Set<Long> versions, Reach reach) {
    Copies held = copiesOf(model);
    adopt(model, held);
    Unloading unloading = plan(model, held, versions, reach);
    return leavesVersion(model, unloading, reach) ? unloading.successor() : 0;
  }

  /** Like {@link #successor}, for a {@code Model} document that lists some versions. */
  public synchronized long successorAmong(
      String model, Collection<Long> listed, Set<Long> versions, Reach reach) {
    long next = successor(model, versions, reach);
    Unloading unloading = plan(model, copiesOf(model), versions, reach);
    long step = nextServiceStep(model);
    LongUnaryOperator serviceEnd =
        each -> Math.min(serviceEnd(model, each), unloading.takesOut(each) ? step : IN_SERVICE);
    long after = among(model, next == 0 ? decided(model) : next, listed, serviceEnd);
    return after == among(model, decided(model), listed)
            || serviceEnd.applyAsLong(after) != IN_SERVICE
        ? 0
        : after;
  }

  /**
   * Takes an operator's unload before it runs, so that requests move first.
   *
   * @param versions 0 stands for all
   * @return true if the name has moved, a waiting push has ended, or a version without a present
   *     holder has left service
   */
  public synchronized boolean onUnloading(String model, Set<Long> versions, Reach reach) {
    Copies held = copiesOf(model);
    adopt(model, held);
    VersionEntry before = latest(model);
    Unloading unloading = plan(model, held, versions, reach);
    boolean lacksHolder = false;
    long step = nextServiceStep(model);
    for (long version : unloading.versions()) {
      if (version > 0 && version <= before.era() && unloading.takesOut(version)) {
        lacksHolder |= takeOut(model, version, step) && !held.has(version, Copy::present);
      }
    }
    withdraw(model, unloading, reach, unloading.successor());
    held.versions(Copy::isHere).stream()
        .filter(unloading.versions()::contains)
        .forEach(each -> remember(model, each, true));
    settle(model, held, false);
    return lacksHolder || !latest(model).equals(before);
  }

  private Unloading plan(String model, Copies held, Set<Long> versions, Reach reach) {
    Predicate<Copy> named = copy -> versions.contains(0L) || versions.contains(copy.version());
    Predicate<Copy> ends =
        switch (reach) {
          case THIS_NODE -> Copy::isHere;
          case PRESENT_NODES -> Copy::answers;
          case ALL_NODES -> copy -> true;
        };
    Set<Long> unloaded = held.versions(reach == Reach.ALL_NODES ? named : named.and(Copy::isHere));
    if (reach == Reach.ALL_NODES) {
      unloaded.addAll(versions.contains(0L) ? List.of(decided(model), waiting(model)) : versions);
    }
    return new Unloading(unloaded, held.where(named.and(ends).negate()));
  }

  /** Takes the end of a copy that placement or a rollout no longer needs on this node. */
  public synchronized void onReleased(String model, long version) {
    Unload known = unloads.get(new VersionKey(model, version));
    if (known == null || !known.under().equals(entry(Decision.Kind.VERSION, model))) {
      remember(model, version, false);
    }
  }

  /**
   * Takes the verdict of a rollout, which must outlast its document. The mesh follows each verdict
   * once, so a node that repeats an old one undoes no later act. Repeat the call while the document
   * exists: a verdict waits until the name and its winner are known.
   *
   * @param seconds the Unix time of the document's revision, which orders reused revisions
   * @param rank grows with each revision, and from a completion to a revert
   */
  public synchronized void onVerdict(
      String model, long winner, long loser, long seconds, long rank) {
    Decision last = register.get(Decision.Kind.VERDICT, model);
    Decision verdict =
        new Decision(
            new Decision.Key(Decision.Kind.VERDICT, model),
            0,
            Math.max(seconds, last == null ? 0 : last.step()),
            Long.toString(rank));
    long current = decided(model);
    if (!verdict.isAfter(last)
        || current == 0
        || (winner > latest(model).era() && !copiesOf(model).has(winner, copy -> true))) {
      return;
    }
    register.merge(verdict);
    putInService(model, winner);
    long waiting = waiting(model);
    if (current == loser || current < winner) {
      decide(model, winner, Mark.PLAIN);
    } else if (waiting == loser) {
      decide(model, current, Mark.PLAIN);
    }
    settle(model, copiesOf(model), false);
  }

  /**
   * Follows a change of the copies or of the register.
   *
   * @param heard false while peers may have decisions that this node lacks
   * @return true if time alone may change something, so that the call must be repeated
   */
  public synchronized boolean update(boolean heard) {
    long nowNanos = nanoClock.getAsLong();
    unloads.values().removeIf(unload -> nowNanos - unload.endNanos() >= 0);
    Map<String, Copies> all = copies.get();
    answering.keySet().retainAll(all.keySet());
    unseen.keySet().retainAll(all.keySet());
    kept.keySet().retainAll(all.keySet());
    all.forEach((model, held) -> settle(model, held, heard));
    return !unloads.isEmpty()
        || !unseen.isEmpty()
        || kept.values().stream().anyMatch(OptionalLong::isPresent);
  }

  private void settle(String model, Copies held, boolean heard) {
    if (held.all().isEmpty()) {
      // An engine may have taken the name of a removed model.
      boolean ofEngines = copies.get().containsKey(model);
      answering.compute(model, (same, old) -> ofEngines ? new Answering(0, false) : null);
      return;
    }
    if (heard) {
      followCopies(model, held);
    }
    followUnloads(model, held);
    VersionEntry push = waitingPush(model);
    if (push.version() != 0
        && 2 * held.where(Copy::present).count(push.version()) > push.oldCopies()) {
      write(
          Decision.Kind.VERSION,
          model,
          new VersionEntry(push.era(), push.step(), push.version(), Mark.PLAIN, 0));
    }
    switchSite(model, held);
    publish(model, held);
  }

  /** Infers the acts that nobody has told of. */
  private void followCopies(String model, Copies held) {
    NavigableSet<Long> own = held.versions(copy -> copy.isHere() && copy.isServed());
    if (!own.isEmpty()) {
      adopt(model, held);
    }
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    if (current.version() == 0) {
      return;
    }
    // Only a push makes a version with a higher number than all before.
    NavigableSet<Long> untold =
        held.versions(copy -> copy.answers() && (copy.isHere() || copy.silent()))
            .tailSet(latest(model).era(), false);
    if (!untold.isEmpty() && untold.last() > current.version()) {
      long oldCopies = held.count(current.version());
      write(
          Decision.Kind.PUSH,
          model,
          new VersionEntry(untold.last(), 0, untold.last(), Mark.PLAIN, oldCopies));
    } else if (current.mark() == Mark.WITHDRAWN && !own.isEmpty()) {
      // The name was pushed again before this node had heard of its removal, or is served again.
      if (isLost(current, held)) {
        decide(model, own.last(), Mark.PLAIN);
      } else if (own.contains(current.version())
          && !unloads.containsKey(new VersionKey(model, current.version()))) {
        decide(model, current.version(), Mark.PLAIN);
      }
    }
  }

  /** Gives a name without a decision the version that is current by its copies. */
  private void adopt(String model, Copies held) {
    long leading = decided(model) == 0 ? held.leadingVersion() : 0;
    if (leading == 0) {
      return;
    }
    long newestServed = held.versions(Copy::isServed).last();
    long waiting = newestServed > leading ? newestServed : 0;
    long era = held.versions(copy -> true).last();
    write(
        Decision.Kind.PUSH,
        model,
        new VersionEntry(era, 0, waiting, Mark.PLAIN, waiting == 0 ? 0 : held.count(leading)));
    write(Decision.Kind.VERSION, model, new VersionEntry(0, 0, leading, Mark.PLAIN, 0));
    for (long version : held.versions(copy -> !held.has(copy.version(), Copy::isInService))) {
      Decision.Key key = new Decision.Key(Decision.Kind.SERVICE, model + "/" + version);
      register.merge(new Decision(key, 0, 0, OUT_OF_SERVICE));
    }
  }

  /** Nodes that unload a version at the same time each still see the other's copy. */
  private void followUnloads(String model, Copies held) {
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    if (unloads.isEmpty() || current.mark() == Mark.WITHDRAWN) {
      return;
    }
    LongFunction<Optional<Unload>> unloaded =
        version ->
            Optional.ofNullable(unloads.get(new VersionKey(model, version)))
                .filter(unload -> unload.under().equals(current));
    Unloading byHand =
        new Unloading(
            Stream.of(current.version(), waiting(model))
                .filter(version -> unloaded.apply(version).filter(Unload::byHand).isPresent())
                .collect(Collectors.toSet()),
            held);
    long next = byHand.takesOut(current.version()) ? byHand.successor() : 0;
    boolean spoils = next != 0 && vectors.mayDiffer(model, current.version(), next);
    withdraw(model, byHand, Reach.THIS_NODE, spoils ? 0 : next);
    if (unloaded.apply(current.version()).isPresent()) {
      lowerOldCopies(model, held.count(current.version()));
    }
  }

  /**
   * An unload of all versions withdraws the name first. Its steps on each node must not move it.
   */
  private boolean leavesVersion(String model, Unloading unloading, Reach reach) {
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    return current.version() != 0
        && unloading.takesOut(current.version())
        && (current.mark() != Mark.WITHDRAWN || reach == Reach.ALL_NODES);
  }

  /**
   * Ends the waiting push and moves the name, as far as unloads have left their versions no copy.
   *
   * @param successor 0 if no version may take over
   */
  private void withdraw(String model, Unloading unloading, Reach reach, long successor) {
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    long waiting = waiting(model);
    if (leavesVersion(model, unloading, reach)) {
      if (successor != 0) {
        decide(model, successor, Mark.PLAIN);
      } else if (current.mark() != Mark.WITHDRAWN) {
        decide(model, current.version(), Mark.WITHDRAWN);
      }
    } else if (waiting != 0 && unloading.takesOut(waiting)) {
      decide(model, current.version(), current.mark());
    }
  }

  private void lowerOldCopies(String model, long oldCopies) {
    VersionEntry push = waitingPush(model);
    if (oldCopies < push.oldCopies()) {
      write(Decision.Kind.PUSH, model, push.next(push.version(), Mark.PLAIN, oldCopies));
    }
  }

  private void remember(String model, long version, boolean byHand) {
    unloads.put(
        new VersionKey(model, version),
        new Unload(
            byHand, entry(Decision.Kind.VERSION, model), nanoClock.getAsLong() + UNLOAD_NANOS));
  }

  private void switchSite(String model, Copies held) {
    VersionEntry mesh = entry(Decision.Kind.VERSION, model);
    VersionEntry site = entry(Decision.Kind.SITE_VERSION, model);
    if (site.version() == 0 && mesh.version() != 0) {
      if (!mayKeepAnother(mesh.version(), held)) {
        // The entry loses against any switch of the site, of which this node has not heard yet.
        write(
            Decision.Kind.SITE_VERSION,
            model,
            new VersionEntry(0, 0, mesh.version(), Mark.PLAIN, 0));
      }
    } else if (mesh.version() == 0 || mesh.version() == site.version()) {
      kept.remove(model);
    } else if (!keepsOld(model, site.version(), mesh, held)) {
      kept.remove(model);
      write(Decision.Kind.SITE_VERSION, model, mesh);
    }
  }

  /** True if a peer of this site may have an entry that keeps another version than this one. */
  private static boolean mayKeepAnother(long version, Copies held) {
    Copies near = held.where(Copy::isAtOwnSite);
    return !near.has(version, Copy::isServed)
        && !near.versions(copy -> !copy.isHere() && copy.present() && copy.isActive()).isEmpty();
  }

  /** True if the site goes on with its own copy, so that it does not depend on its link. */
  private boolean keepsOld(String model, long old, VersionEntry mesh, Copies held) {
    Copies near = held.where(Copy::isAtOwnSite);
    boolean inReach = held.has(mesh.version(), Copy::answers);
    if (near.has(mesh.version(), Copy::isServed) || (inReach && mesh.mark() == Mark.AT_ONCE)) {
      return false;
    }
    if (near.has(old, copy -> copy.isActive() && (copy.present() || !inReach))) {
      kept.put(model, OptionalLong.empty());
      return true;
    }
    OptionalLong gone = kept.get(model);
    if (gone == null || unloads.containsKey(new VersionKey(model, old))) {
      return false;
    }
    long sinceNanos = gone.orElse(nanoClock.getAsLong());
    kept.put(model, OptionalLong.of(sinceNanos));
    return nanoClock.getAsLong() - sinceNanos < RESTART_NANOS;
  }

  /** A decision may arrive before gossip shows its holder. Requests must not fail meanwhile. */
  private void publish(String model, Copies held) {
    long version = siteVersion(model);
    Answering before = answering.get(model);
    if (before != null
        && before.version() != version
        && held.has(before.version(), Copy::answers)
        && !held.has(version, Copy::isServed)
        && nanoClock.getAsLong() - unseen.computeIfAbsent(model, first -> nanoClock.getAsLong())
            < GOSSIP_NANOS) {
      return;
    }
    unseen.remove(model);
    answering.put(
        model,
        new Answering(version, held.all().stream().anyMatch(copy -> copy.version() != version)));
  }

  /** True if an operator took the version out of service, or no holder has loaded it again. */
  private static boolean isOutOfService(VersionEntry current, Copies held) {
    long version = current.version();
    return current.mark() == Mark.WITHDRAWN
        ? !held.has(version, Copy::answers)
        : held.has(version, Copy::present) && !held.has(version, Copy::isInService);
  }

  private static boolean isLost(VersionEntry entry, Copies held) {
    return !held.has(entry.version(), copy -> true);
  }

  private long siteVersion(String model) {
    long site = entry(Decision.Kind.SITE_VERSION, model).version();
    return site != 0 ? site : decided(model);
  }

  private VersionEntry waitingPush(String model) {
    VersionEntry push = entry(Decision.Kind.PUSH, model);
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    return push.isLaterThan(current) && push.version() != current.version()
        ? push
        : VersionEntry.NONE;
  }

  private VersionEntry latest(String model) {
    VersionEntry push = entry(Decision.Kind.PUSH, model);
    VersionEntry current = entry(Decision.Kind.VERSION, model);
    return push.isLaterThan(current) ? push : current;
  }

  private void decide(String model, long version, Mark mark) {
    write(Decision.Kind.VERSION, model, latest(model).next(version, mark, 0));
  }

  private VersionEntry entry(Decision.Kind kind, String model) {
    return VersionEntry.of(register.get(kind, model));
  }

  private void write(Decision.Kind kind, String model, VersionEntry entry) {
    register.merge(entry.as(kind, model));
  }

  private Copies copiesOf(String model) {
    return copies.get().getOrDefault(model, Copies.NONE);
  }
}
