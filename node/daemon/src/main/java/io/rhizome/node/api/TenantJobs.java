// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api;

import io.rhizome.node.access.Access;
import io.rhizome.node.access.AccessException;
import io.rhizome.node.access.Caller;
import io.rhizome.node.jobs.DailyWindow;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.serving.InFlightBytes;
import io.rhizome.node.serving.ModelNames;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A site's jobs as clients may see them: a job belongs to the tenant of the key that it came with,
 * and for everybody else there is none of its id. Calls block as those of {@link Jobs} do; any
 * thread but an event loop's.
 */
public final class TenantJobs {
  private static final long HEAP_SHARE_OF_RESULTS = 8;

  private final Jobs jobs;
  private final Access access;
  private final ModelNames names;
  private final JobPlaces places;

  /** Apart from that of requests: who reads results can wait, and must not for ever. */
  private final InFlightBytes resultMemory =
      new InFlightBytes(Runtime.getRuntime().maxMemory() / HEAP_SHARE_OF_RESULTS, System::nanoTime);

  /**
   * Those jobs.
   *
   * @param access says which models a tenant may use, and counts submissions as requests
   * @param names what clients call models
   */
  public TenantJobs(Jobs jobs, Access access, ModelNames names) {
    this.jobs = jobs;
    this.access = access;
    this.names = names;
    this.places = new JobPlaces(jobs, access);
  }

  /** A job on its way in, which counts as a request of its tenant until it is closed. */
  public static final class Submission implements AutoCloseable {
    private final Jobs.Upload upload;
    private final JobPlaces.Place place;
    private final Access.Permit permit;
    private final AtomicBoolean closed = new AtomicBoolean();

    private Submission(Jobs.Upload upload, JobPlaces.Place place, Access.Permit permit) {
      this.upload = upload;
      this.place = place;
      this.permit = permit;
    }

    /** See {@link Jobs.Upload#add}. */
    public void add(byte[] item) throws JobException {
      upload.add(item);
    }

    /** See {@link Jobs.Upload#accept}. */
    public JobStatus accept() throws JobException {
      place.check();
      return upload.accept();
    }

    /** See {@link Jobs.Upload#close}. Idempotent. */
    @Override
    public void close() {
      if (closed.compareAndSet(false, true)) {
        upload.close();
        place.close();
        permit.end();
      }
    }
  }

  /** The id that is written so. */
  public static JobId id(String text) throws JobException {
    try {
      return new JobId(text);
    } catch (IllegalArgumentException e) {
      throw invalid(e);
    }
  }

  /**
   * Where and when items are to run.
   *
   * @param objective as clients write it; empty for the default
   * @param window as clients write it; empty for all hours
   */
  public static JobPlacement placement(String objective, String window, boolean onMains)
      throws JobException {
    try {
      return new JobPlacement(
          JobPlacement.Objective.parse(objective),
          window.isEmpty() ? Optional.empty() : Optional.of(DailyWindow.parse(window)),
          onMains);
    } catch (IllegalArgumentException e) {
      throw invalid(e);
    }
  }

  /**
   * What that caller asks for; it comes from where the caller's requests come from.
   *
   * @param expires in whole seconds; zero for the default
   */
  public static JobSpec spec(
      Caller caller,
      String id,
      String model,
      long version,
      int priority,
      Duration expires,
      JobPlacement placement)
      throws JobException {
    try {
      return new JobSpec(
          new JobId(id),
          caller.tenant(),
          model,
          version,
          priority,
          expires.isZero() ? JobSpec.DEFAULT_EXPIRES : expires.truncatedTo(ChronoUnit.SECONDS),
          new JobSource(caller.origin(), ""),
          placement);
    } catch (IllegalArgumentException e) {
      throw invalid(e);
    }
  }

  private static JobException invalid(IllegalArgumentException e) {
    return new JobException(JobException.Code.INVALID, String.valueOf(e.getMessage()), e);
  }

  /** See {@link Jobs#upload}; the caller's tenant may use that model now. */
  public Submission submit(Caller caller, JobSpec spec, int firstItem)
      throws JobException, AccessException {
    if (firstItem < 0) {
      throw new JobException(JobException.Code.INVALID, "first_item: items count from 0");
    }
    Access.Permit permit = admit(caller, spec);
    try {
      requirePriority(caller, spec.priority());
      return submit(caller, spec.called(named(caller, spec.id())), firstItem, permit);
    } catch (JobException | RuntimeException e) {
      permit.end();
      throw e;
    }
  }

  private Submission submit(Caller caller, JobSpec spec, int firstItem, Access.Permit permit)
      throws JobException {
    JobPlaces.Place place = places.take(caller, spec.id());
    try {
      return new Submission(jobs.upload(spec, firstItem), place, permit);
    } catch (JobException | RuntimeException e) {
      place.close();
      throw e;
    }
  }

  /** The job that the caller calls so. */
  private JobId named(Caller caller, JobId name) {
    return jobs.named(caller.tenant(), name);
  }

  private Access.Permit admit(Caller caller, JobSpec spec) throws JobException, AccessException {
    ModelNames.Target target =
        names
            .resolve(spec.model(), spec.version(), ThreadLocalRandom.current())
            .orElseThrow(
                () ->
                    new JobException(
                        JobException.Code.NOT_FOUND,
                        "policy does not give the name '%s' to version %d"
                            .formatted(spec.model(), spec.version())));
    access.requireModel(caller.tenant(), target.names());
    return access.admit(caller);
  }

  private void requirePriority(Caller caller, int priority) throws JobException {
    int most = access.maxJobPriority(caller);
    if (priority > most) {
      throw new JobException(
          JobException.Code.INVALID,
          "priority: jobs of tenant '%s' may have %d at most, not %d"
              .formatted(caller.tenant(), most, priority));
    }
  }

  /** See {@link Jobs#uploaded}. */
  public int uploaded(Caller caller, JobId id) throws JobException {
    return jobs.uploaded(named(caller, id), caller.tenant());
  }

  /** The caller's jobs, ordered by what they are called. */
  public List<JobStatus> list(Caller caller) throws JobException {
    return jobs.list().stream()
        .filter(status -> owns(caller, status))
        .sorted(Comparator.comparing(status -> status.job().id().name()))
        .toList();
  }

  /** See {@link Jobs#status}. */
  public JobStatus status(Caller caller, JobId id) throws JobException {
    JobStatus status = jobs.status(named(caller, id));
    if (!owns(caller, status)) {
      throw JobException.unknown(id);
    }
    return status;
  }

  /**
   * Results from that item on.
   *
   * @param failedOnly whether only those are wanted that say why their item failed
   */
  public ResultPages results(Caller caller, JobId id, int first, boolean failedOnly)
      throws JobException {
    if (first < 0) {
      throw new JobException(JobException.Code.INVALID, "first_item: items count from 0");
    }
    Job job = status(caller, id).job();
    return new ResultPages(jobs, job.id(), first, job.items(), failedOnly);
  }

  /** The memory that results take which are being read. */
  public InFlightBytes resultMemory() {
    return resultMemory;
  }

  /** See {@link Jobs#cancel}. */
  public JobStatus cancel(Caller caller, JobId id) throws JobException {
    return jobs.cancel(status(caller, id).job().id());
  }

  /** See {@link Jobs#retry}; the caller's tenant may use the model still, and run one more job. */
  public JobStatus retry(Caller caller, JobId id) throws JobException, AccessException {
    JobSpec spec = status(caller, id).job().spec();
    admit(caller, spec).end();
    JobPlaces.Place place = places.take(caller, spec.id());
    try {
      return jobs.retry(spec.id());
    } finally {
      place.close();
    }
  }

  private static boolean owns(Caller caller, JobStatus status) {
    return status.job().spec().tenant().equals(caller.tenant());
  }
}
