/// Whether a long job has more slices to run. Between two slices the background thread commits new batches.
package enum JobProgress: Sendable {
    case more, done
}
