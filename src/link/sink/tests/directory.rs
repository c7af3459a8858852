//! Tests of the sink for files in a directory.

use std::fs;
use std::path::{Path, PathBuf};
use std::pin::pin;

use super::*;
use crate::sink::manifest::Manifest;

/// The path is the directory of the connection.
fn setup() -> (Setup, PathBuf, TempDir) {
    let temporary = TempDir::new().unwrap();
    let directory = temporary.path().join(format!("{SECRET} ü"));
    fs::create_dir(&directory).unwrap();
    (Setup::new(&format!("url = 'file://{}'", directory.display())), directory, temporary)
}

fn consumed(directory: &Path) -> u64 {
    consume(|name| fs::read(directory.join("out").join(name)).ok())
}

fn entries(folder: &Path) -> usize {
    fs::read_dir(folder).unwrap().count()
}

#[tokio::test(start_paused = true)]
async fn a_file_closes_an_interval_after_its_first_record() {
    let (setup, directory, _guard) = setup();
    let mut sink = setup.resumed(0).await;
    sleep(Duration::from_secs(100)).await;
    assert_eq!(sink.send(&[], &at(0)).await, DELIVERED);
    for numbers in [0..3, 3..3, 3..5] {
        assert_eq!(sink.send(&rows(numbers.clone(), 140_000), &at(numbers.end)).await, Ok(Sent::Buffered));
        sleep(Duration::from_secs(20)).await;
    }
    assert_eq!(entries(&directory), 0);
    assert_eq!(soon(sink.send(&[], &at(5))).await, DELIVERED);
    assert_eq!(consumed(&directory), 5);
}

#[tokio::test]
async fn a_sink_continues_after_the_newest_manifest_unless_that_is_foreign_or_damaged() {
    let (mut setup, directory, _guard) = setup();
    let mut sink = setup.resumed(0).await;
    let mut late = setup.resumed(0).await;
    setup.context.id.0 += 1;
    let mut foreign = setup.resumed(0).await;
    setup.context = context();
    for numbers in [0..2, 2..5, 5..9] {
        assert_eq!(send_file(&mut sink, numbers).await, DELIVERED);
    }
    assert!(matches!(send_file(&mut late, 0..2).await, Err(Failure { stops: false, .. })));
    assert_stops(send_file(&mut foreign, 0..3).await, "another link");
    assert_eq!((consumed(&directory), entries(&directory.join("out/records"))), (9, 3));

    let manifest = |first| directory.join("out").join(Manifest::name(first));
    fs::write(directory.join("out/manifests/notes.json"), "").unwrap();
    fs::remove_dir_all(directory.join("out/records")).unwrap();
    for deleted in [2, 0] {
        fs::remove_file(manifest(deleted)).unwrap();
        assert_eq!(soon(late.resume(at(0))).await, Ok(at(9)));
        assert_stops(soon(foreign.resume(at(0))).await, "another link");
    }
    assert_eq!(send_file(&mut sink, 9..11).await, DELIVERED);
    for content in [Vec::new(), fs::read(manifest(5)).unwrap()] {
        fs::write(manifest(11), content).unwrap();
        assert_stops(soon(setup.open().resume(at(5))).await, "damaged");
    }
    assert_stops(send_file(&mut sink, 11..13).await, "damaged");
}

#[tokio::test]
async fn the_sink_waits_for_a_directory_that_has_vanished_or_is_an_empty_mount_point() {
    let (setup, directory, temporary) = setup();
    let mut sink = setup.resumed(0).await;
    let away = temporary.path().join("away");
    assert_eq!(send_file(&mut sink, 0..2).await, DELIVERED);
    fs::rename(&directory, &away).unwrap();
    let mut call = pin!(send_file(&mut sink, 2..4));
    setup.until_error(&mut call, "does not exist").await;
    fs::create_dir(&directory).expect("the sink has not created it");
    setup.until_error(&mut call, "has vanished").await;
    let mut next = setup.open();
    next.resume(Position { manifest: Some(0), ..at(2) }).await.unwrap();
    setup.until_error(next.send(&[], &at(2)), "has vanished").await;
    fs::rename(&away, &directory).expect("the sink has left it empty");
    assert_eq!((call.await, consumed(&directory)), (DELIVERED, 4));
}

#[tokio::test]
async fn the_check_leaves_nothing_behind_and_finds_unusable_folders() {
    let (mut setup, directory, _guard) = setup();
    setup.context.link.to.path = Some("a/b".into());
    assert_eq!((setup.check().await, entries(&directory)), (Ok(()), 0));
    assert_eq!(send_file(&mut setup.resumed(0).await, 0..2).await, DELIVERED);
    assert_eq!((setup.check().await, entries(&directory.join("a/b"))), (Ok(()), 2));
    setup.context.name = "other".into();
    setup.assert_check_says("another link").await;
    fs::write(directory.join("file"), "").unwrap();
    setup.context.link.to.path = Some("file".into());
    setup.assert_check_says("Not a directory").await;
    fs::remove_dir_all(&directory).unwrap();
    setup.assert_check_says("create or mount it").await;
}

#[tokio::test]
async fn only_a_sweep_continues_after_the_loss_of_the_newest_manifest() {
    let (setup, directory, _guard) = setup();
    let mut sink = setup.resumed(0).await;
    assert_eq!((send_file(&mut sink, 0..2).await, send_file(&mut sink, 2..4).await), (DELIVERED, DELIVERED));
    let saved = Position { manifest: sink.manifest(), ..at(4) };
    fs::remove_file(directory.join("out").join(Manifest::name(2))).unwrap();
    let mut next = setup.open();
    next.resume(saved.clone()).await.unwrap();
    for sent in [send_file(&mut sink, 4..6).await, next.send(&[], &at(4)).await] {
        assert!(
            matches!(&sent, Err(Failure { stops: false, text, .. }) if text.contains("link sweep out")),
            "{sent:?}"
        );
    }

    fs::remove_dir_all(directory.join("out")).unwrap();
    let mut sweeping = setup.open();
    sweeping.resume(saved).await.unwrap();
    assert_eq!(sweeping.send(&[Record::SweepBegin(Default::default())], &at(5)).await, Ok(Sent::Buffered));
    assert_eq!((send_file(&mut sweeping, 5..7).await, sweeping.manifest()), (DELIVERED, Some(4)));
}
