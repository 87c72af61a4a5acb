// SPDX-License-Identifier: Apache-2.0
/**
 * Admission control: runs, queues or rejects requests for the local executor or an engine. The
 * receiver decides, which protects it from senders with stale load data. Time is passed in, and a
 * driver runs the admitted requests. Depends on the JDK. Start with {@link
 * io.rhizome.scheduler.admission.Admission}.
 */
@NullMarked
package io.rhizome.scheduler.admission;

import org.jspecify.annotations.NullMarked;
