# A job that extends .kobe has a cluster in KUBECONFIG while its script runs. Its image needs git and Node.js 26.
# KOBE_REPOSITORY is the Git URL of Kobe, and KOBE_REF a branch or tag. See docs/reference/ci-integrations.md for the other variables.
.kobe:
  id_tokens:
    KOBE_ID_TOKEN:
      aud: kobe
  before_script:
    # The folder is beside the project's, so that it reaches after_script but no artifact or cache.
    - KOBE_JOB="$CI_PROJECT_DIR.tmp/kobe-$CI_JOB_ID"
    - git clone --quiet --depth 1 ${KOBE_REF:+--branch "$KOBE_REF"} "${KOBE_REPOSITORY:?set it to the Git URL of Kobe}" "$KOBE_JOB/source"
    # A failure of after_script would not fail the job, so the verdict on the cluster is given here.
    - trap 'KOBE_JOB_STATUS=cancelled; exit 1' TERM
    - trap '[ $? = 0 ] || export KOBE_JOB_STATUS="${KOBE_JOB_STATUS:-failure}"; node "$KOBE_JOB/source/action/generated/main.js" post "$KOBE_JOB/lease" || exit 1' EXIT
    - KOBE_JOB_PID=$$ node "$KOBE_JOB/source/action/generated/main.js" lease "$KOBE_JOB/lease"
    - . "$KOBE_JOB/lease/variables"
  after_script:
    # This releases the cluster of a job that was cancelled.
    - KOBE_JOB="$CI_PROJECT_DIR.tmp/kobe-$CI_JOB_ID"
    - if [ -d "$KOBE_JOB/lease" ]; then node "$KOBE_JOB/source/action/generated/main.js" post "$KOBE_JOB/lease" || true; fi
    - rm -rf "$KOBE_JOB"
