"""What components record beside the trace: reasons, holds, logs and metrics."""
