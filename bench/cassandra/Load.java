import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * One timed phase, after bench/load.c. At a fixed rate, latency counts from when a call was due, so
 * a stall shows in every call that it delays.
 */
final class Load {
    private static final int ERRORS_SHOWN = 3;
    private static final long QUANTUM_NS = 250_000;

    private final Supplier<CompletableFuture<?>> operation;
    private final double seconds;
    private final double rate;
    private final int inFlight;
    private final Semaphore slots;
    private final Histogram latenciesUs = new ConcurrentHistogram(3);
    private final AtomicLong done = new AtomicLong();
    private final AtomicLong errors = new AtomicLong();
    private final long startNs = System.nanoTime();
    private final long fromNs;
    private final long toNs;
    private long issued;

    Load(Supplier<CompletableFuture<?>> operation, double seconds, double warmup, double rate,
            int inFlight) {
        this.operation = operation;
        this.seconds = seconds;
        this.rate = rate;
        this.inFlight = inFlight;
        slots = new Semaphore(inFlight);
        fromNs = (long) (warmup * 1e9);
        toNs = fromNs + (long) (seconds * 1e9);
    }

    /** Returns the JSON object that columba-bench prints. */
    String run(String mode, List<ProcessHandle> nodes) {
        List<ProcessHandle> self = List.of(ProcessHandle.current());
        drive(fromNs);
        double nodesBeforeUs = cpuUs(nodes);
        double selfBeforeUs = cpuUs(self);
        drive(toNs);
        double nodesUs = cpuUs(nodes) - nodesBeforeUs;
        double selfUs = cpuUs(self) - selfBeforeUs;
        slots.acquireUninterruptibly(inFlight);
        long ops = done.get();
        return String.format(Locale.ROOT, """
                {"mode":"%s","ops_per_s":%f,"p50_us":%d,"p99_us":%d,"p999_us":%d,"max_us":%d,\
                "errors":%d,"node_cpu_us_per_op":%f,"generator_cpu_us_per_op":%f,"ops":%d,\
                "seconds":%f,"rate_per_s":%f,"in_flight_max":%d}""",
                mode, ops / seconds, latenciesUs.getValueAtPercentile(50),
                latenciesUs.getValueAtPercentile(99), latenciesUs.getValueAtPercentile(99.9),
                latenciesUs.getMaxValue(), errors.get(), nodesUs / Math.max(ops, 1),
                selfUs / Math.max(ops, 1), ops, seconds, rate, inFlight);
    }

    private long nowNs() {
        return System.nanoTime() - startNs;
    }

    private void drive(long untilNs) {
        while (nowNs() < untilNs) {
            long plannedNs = rate > 0 ? (long) (issued * 1e9 / rate) : 0;
            if (plannedNs > nowNs()) {
                LockSupport.parkNanos(Math.max(plannedNs - nowNs(), QUANTUM_NS));
                continue;
            }
            slots.acquireUninterruptibly();
            long dueNs = rate > 0 ? plannedNs : nowNs();
            issued++;
            operation.get().whenComplete((result, error) -> finish(dueNs, error));
        }
    }

    private void finish(long dueNs, Throwable error) {
        long endNs = nowNs();
        if (error == null) {
            if (dueNs >= fromNs) {
                latenciesUs.recordValue((endNs - dueNs) / 1000);
            }
            if (endNs >= fromNs && endNs < toNs) {
                done.incrementAndGet();
            }
        } else if (endNs >= fromNs && errors.incrementAndGet() <= ERRORS_SHOWN) {
            System.err.println(error);
        }
        slots.release();
    }

    private static double cpuUs(List<ProcessHandle> processes) {
        return processes.stream()
                .mapToLong(process -> process.info().totalCpuDuration().orElseThrow().toNanos())
                .sum() / 1e3;
    }
}
