// SPDX-License-Identifier: Apache-2.0
/** Tests of alerts, with several nodes in virtual time. */
@NullMarked
package io.rhizome.node.observability.alerts;

import org.jspecify.annotations.NullMarked;
